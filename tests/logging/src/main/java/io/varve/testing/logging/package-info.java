/** Keeps the output of tests off the console, and captures log lines for assertions. */
@NullMarked
package io.varve.testing.logging;

import org.jspecify.annotations.NullMarked;
