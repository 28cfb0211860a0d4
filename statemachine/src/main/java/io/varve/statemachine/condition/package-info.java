/**
 * Evaluates append conditions: expected versions, concurrency scopes and their filters.
 *
 * <p>The code is single-threaded and reaches the store only through {@link
 * io.varve.statemachine.condition.LogView} and {@link io.varve.statemachine.condition.LogIndex}.
 * Decisions and step counts depend only on the log, never on caches.
 */
@NullMarked
package io.varve.statemachine.condition;

import org.jspecify.annotations.NullMarked;
