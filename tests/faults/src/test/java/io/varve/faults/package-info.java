/**
 * Fault injection tests against clusters of three node processes, with kills, pauses, wiped disks
 * and lost replies.
 *
 * <p>Every test verifies that its fault happened, for example by exit code 137, process state T or
 * a count of dropped bytes. Every history goes through {@link io.varve.faults.HistoryChecker},
 * which is itself tested with seeded bugs. Tests wait for conditions instead of sleeping wherever
 * possible.
 */
@NullMarked
package io.varve.faults;

import org.jspecify.annotations.NullMarked;
