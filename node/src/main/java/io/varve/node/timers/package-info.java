/** Fires the timers that are due. The state machine sets, cancels and selects them. */
@NullMarked
package io.varve.node.timers;

import org.jspecify.annotations.NullMarked;
