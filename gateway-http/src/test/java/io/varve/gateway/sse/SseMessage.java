package io.varve.gateway.sse;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * One message of an SSE stream.
 *
 * @param event the event name ({@code message} by default), {@code retry} or {@code comment}
 * @param id the id, or empty if there is none
 * @param data the data, the retry delay in milliseconds, or the comment
 */
public record SseMessage(String event, String id, String data) {
  private static final ObjectMapper JSON = new ObjectMapper();

  public boolean isEvent() {
    return event.equals("message");
  }

  public long position() {
    return Long.parseLong(id);
  }

  public JsonNode json() {
    return JSON.readTree(data);
  }
}
