/** Monitoring: health checks, the admin port, status logging and metrics. */
@NullMarked
package io.varve.node.ops;

import org.jspecify.annotations.NullMarked;
