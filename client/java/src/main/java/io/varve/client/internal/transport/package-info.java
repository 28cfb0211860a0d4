/** Connections, threads, leader discovery and error classification. Not public API. */
@NullMarked
package io.varve.client.internal.transport;

import org.jspecify.annotations.NullMarked;
