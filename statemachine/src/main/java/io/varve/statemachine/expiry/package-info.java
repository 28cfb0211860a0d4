/** Turns retention rules and erasure requests into commands. Runs on the leader, never in apply. */
@NullMarked
package io.varve.statemachine.expiry;

import org.jspecify.annotations.NullMarked;
