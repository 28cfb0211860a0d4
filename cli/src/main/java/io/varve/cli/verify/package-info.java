/** {@code varve verify} compares running nodes; {@code varve inspect} audits a stopped one. */
@NullMarked
package io.varve.cli.verify;

import org.jspecify.annotations.NullMarked;
