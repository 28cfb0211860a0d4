/**
 * The node's part in its cluster, put together from formation, membership, Raft, disk and restore.
 */
@NullMarked
package io.varve.node.cluster;

import org.jspecify.annotations.NullMarked;
