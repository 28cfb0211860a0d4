/** Monitoring: health checks, the admin port, status logging and metrics. */
@NullMarked
package io.varve.node.monitoring;

import org.jspecify.annotations.NullMarked;
