/**
 * The append pipeline, which batches appends into Raft entries (group commit).
 *
 * <p>One entry per append would cost a replication round and an fsync each. Instead, appends queue
 * while a few entries are in flight, and then form the next entry. This package depends on neither
 * gRPC nor Ratis: appends arrive as {@link io.varve.node.pipeline.PendingAppend}s, entries leave
 * through {@link io.varve.node.membership.Replicator}, and every append is answered exactly once.
 */
@NullMarked
package io.varve.node.pipeline;

import org.jspecify.annotations.NullMarked;
