/** {@code varve erase}, {@code rule} and {@code trim}: lets go of events. */
@NullMarked
package io.varve.cli.removal;

import org.jspecify.annotations.NullMarked;
