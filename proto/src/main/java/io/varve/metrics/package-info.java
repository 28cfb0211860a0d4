/**
 * The metrics registry of nodes and gateways, and its Prometheus export. Each package defines its
 * own metrics. Internal: not part of the API.
 */
@NullMarked
package io.varve.metrics;

import org.jspecify.annotations.NullMarked;
