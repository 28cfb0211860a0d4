/**
 * Manages a store's directories: the live generation, its replacement by a snapshot, and the
 * snapshots taken and received.
 *
 * <p>A crash may interrupt any step; the next open repairs or removes the leftovers. This package
 * does not depend on Ratis.
 */
@NullMarked
package io.varve.statemachine.snapshot;

import org.jspecify.annotations.NullMarked;
