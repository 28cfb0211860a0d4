/** {@code varve backup} and {@code varve restore}, on top of {@code io.varve.backup}. */
@NullMarked
package io.varve.cli.backup;

import org.jspecify.annotations.NullMarked;
