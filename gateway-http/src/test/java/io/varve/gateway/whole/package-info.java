/** End-to-end tests of gateways and real nodes, with well-behaved and malicious clients. */
@NullMarked
package io.varve.gateway.whole;

import org.jspecify.annotations.NullMarked;
