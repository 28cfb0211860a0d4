/**
 * What others see of the state machine: outcomes, events, reads and errors. {@link
 * io.varve.statemachine.core.StoreCore} is the log itself.
 */
@NullMarked
package io.varve.statemachine;

import org.jspecify.annotations.NullMarked;
