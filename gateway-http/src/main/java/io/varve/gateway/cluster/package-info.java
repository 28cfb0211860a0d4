/** The gateway's connections to the cluster. */
@NullMarked
package io.varve.gateway.cluster;

import org.jspecify.annotations.NullMarked;
