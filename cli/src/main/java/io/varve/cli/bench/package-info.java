/** {@code varve bench}: flags and reports for the loads of {@code io.varve.cli.bench.load}. */
@NullMarked
package io.varve.cli.bench;

import org.jspecify.annotations.NullMarked;
