/**
 * The state machine's interface types: outcomes, events, readers and errors. The entry point is
 * {@link io.varve.statemachine.core.StoreCore}.
 */
@NullMarked
package io.varve.statemachine;

import org.jspecify.annotations.NullMarked;
