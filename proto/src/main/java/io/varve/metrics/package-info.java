/** Metrics as text, for nodes and gateways. For Varve's own modules: no part of the interface. */
@NullMarked
package io.varve.metrics;

import org.jspecify.annotations.NullMarked;
