/**
 * Dropwizard instruments with labels, help texts and units, and their Prometheus export. Each
 * package defines its own metrics, in a {@code …Metrics} class.
 */
@NullMarked
package io.varve.node.metrics;

import org.jspecify.annotations.NullMarked;
