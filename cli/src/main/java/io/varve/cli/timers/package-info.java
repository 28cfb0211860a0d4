/** {@code varve timer}: sets, cancels and lists timers. */
@NullMarked
package io.varve.cli.timers;

import org.jspecify.annotations.NullMarked;
