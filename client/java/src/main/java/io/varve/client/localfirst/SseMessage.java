package io.varve.client.localfirst;

/**
 * One Server-Sent Events message.
 *
 * @param event the event name; {@code message} by default
 * @param data the data lines, joined by line feeds
 * @param id the stream's last event id; empty if none yet
 */
record SseMessage(String event, String data, String id) {}
