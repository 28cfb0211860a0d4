/**
 * The node's gRPC API: services, deadlines, flow control, and the mapping of errors to statuses.
 *
 * <p>Log RPCs run on the transport threads: they only hand off work, and never block.
 */
@NullMarked
package io.varve.node.api;

import org.jspecify.annotations.NullMarked;
