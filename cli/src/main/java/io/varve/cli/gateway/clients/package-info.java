/** {@code varve token}: the keys, grants and tokens of the gateways' clients. */
@NullMarked
package io.varve.cli.gateway.clients;

import org.jspecify.annotations.NullMarked;
