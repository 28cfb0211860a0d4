/** Loads and caches the states of aggregates, for commands and queries. Not public API. */
@NullMarked
package io.varve.client.internal.aggregates;

import org.jspecify.annotations.NullMarked;
