/**
 * Deduplicates retries, by append id within a window of positions, or by origin. A retry gets the
 * original response and writes nothing.
 */
@NullMarked
package io.varve.statemachine.dedup;

import org.jspecify.annotations.NullMarked;
