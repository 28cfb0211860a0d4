/**
 * Posting lists, which map each source and label to its positions: their rows, in-memory tails and
 * cache entries.
 */
@NullMarked
package io.varve.statemachine.store.index;

import org.jspecify.annotations.NullMarked;
