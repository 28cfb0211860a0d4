/**
 * Aggregates: the states that commands and queries load, as folds of events, and their snapshots.
 */
@NullMarked
package io.varve.client.aggregates;

import org.jspecify.annotations.NullMarked;
