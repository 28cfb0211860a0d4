/** {@code varve certs}: a cluster's certificates, tokens and configuration. */
@NullMarked
package io.varve.cli.certs;

import org.jspecify.annotations.NullMarked;
