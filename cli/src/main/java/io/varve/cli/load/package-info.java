/** The load generators behind {@code varve bench}. */
@NullMarked
package io.varve.cli.load;

import org.jspecify.annotations.NullMarked;
