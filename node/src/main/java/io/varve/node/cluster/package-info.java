/** Assembles a cluster member from the formation, membership, Raft, disk and restore packages. */
@NullMarked
package io.varve.node.cluster;

import org.jspecify.annotations.NullMarked;
