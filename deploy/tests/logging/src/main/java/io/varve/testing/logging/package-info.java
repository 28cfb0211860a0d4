/** Keeps the output of tests off the console. */
@NullMarked
package io.varve.testing.logging;

import org.jspecify.annotations.NullMarked;
