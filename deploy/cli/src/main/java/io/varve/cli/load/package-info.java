/** The load generators behind {@code varve bench}, and ordered concurrent appends. */
@NullMarked
package io.varve.cli.load;

import org.jspecify.annotations.NullMarked;
