/** Seeds for randomized tests. Not in {@code support}, which depends on the state machine. */
@NullMarked
package io.varve.testing.seeds;

import org.jspecify.annotations.NullMarked;
