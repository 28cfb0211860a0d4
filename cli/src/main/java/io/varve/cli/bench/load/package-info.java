/** The load generators behind {@code varve bench}. */
@NullMarked
package io.varve.cli.bench.load;

import org.jspecify.annotations.NullMarked;
