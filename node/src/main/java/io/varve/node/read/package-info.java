/**
 * The read path: consistency, finite reads, and subscriptions that catch up and then follow the
 * tail.
 *
 * <p>A few worker threads serve all streams. Under backpressure a stream keeps its position but
 * holds no thread or events. Streams write to a {@link io.varve.node.read.MessageSink} and do not
 * depend on gRPC.
 */
@NullMarked
package io.varve.node.read;

import org.jspecify.annotations.NullMarked;
