/** Connections, threads, the search for the leader, and what failures mean. Not for callers. */
@NullMarked
package io.varve.client.internal.transport;

import org.jspecify.annotations.NullMarked;
