/**
 * Routes appends from any node to the leader, and responses back, in order.
 *
 * <p>Each caller's stream (or single append) is an {@link io.varve.node.routing.AppendSession}. It
 * passes appends to the local pipeline, forwards them to the leader, or holds them up to their
 * deadlines while no leader is known. A forwarded append is never forwarded again.
 */
@NullMarked
package io.varve.node.routing;

import org.jspecify.annotations.NullMarked;
