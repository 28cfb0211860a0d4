/**
 * Turns rules and wishes into the commands that let go of events. Runs on the leader, never in
 * apply.
 */
@NullMarked
package io.varve.statemachine.expiry;

import org.jspecify.annotations.NullMarked;
