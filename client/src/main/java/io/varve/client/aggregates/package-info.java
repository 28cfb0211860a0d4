/**
 * Aggregates: fold one source's events into a state, decide on it, and append with optimistic
 * concurrency.
 */
@NullMarked
package io.varve.client.aggregates;

import org.jspecify.annotations.NullMarked;
