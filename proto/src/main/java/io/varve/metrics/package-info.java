/** Metrics output for nodes and gateways. Internal: not part of the API. */
@NullMarked
package io.varve.metrics;

import org.jspecify.annotations.NullMarked;
