/** {@code varve certs}: certificates and tokens with which a secured cluster can be tried. */
@NullMarked
package io.varve.cli.certs;

import org.jspecify.annotations.NullMarked;
