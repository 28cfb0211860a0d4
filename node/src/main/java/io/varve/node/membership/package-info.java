/** Cluster membership and its changes, peer RPCs, and format level activation. */
@NullMarked
package io.varve.node.membership;

import org.jspecify.annotations.NullMarked;
