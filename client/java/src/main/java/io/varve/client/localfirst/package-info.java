/**
 * Local-first: write and read while offline, and synchronize exactly once through a gateway.
 *
 * <p>A {@link io.varve.client.localfirst.LocalBuffer} stores the events of a device or service in a
 * local file, assigns sequence numbers, and pushes them in order whenever a gateway is reachable.
 * The log deduplicates retries by sequence number. A {@link io.varve.client.localfirst.LocalSource}
 * holds the state pulled from an event source, overlaid with local events until they are pulled
 * back from the log. Clients that have pulled the same events have the same state.
 *
 * <pre>{@code
 * try (LocalBuffer buffer =
 *     LocalBuffer.builder().gateway(URI.create("http://localhost:8080")).directory(path).open()) {
 *   LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas/main");
 *   canvas.append(canvas.event("Painted").key("4:2").data("\"red\"").build()); // is on disk
 *   canvas.state().get("4:2").data().toUtf8();
 * }
 * }</pre>
 */
@NullMarked
package io.varve.client.localfirst;

import org.jspecify.annotations.NullMarked;
