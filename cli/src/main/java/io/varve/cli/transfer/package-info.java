/** {@code varve import} and {@code varve export}: events from and to files. */
@NullMarked
package io.varve.cli.transfer;

import org.jspecify.annotations.NullMarked;
