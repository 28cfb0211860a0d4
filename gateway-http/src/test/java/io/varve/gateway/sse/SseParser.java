package io.varve.gateway.sse;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** A strict parser of server-sent events. */
final class SseParser {
  private final Consumer<SseMessage> listener;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private String event = "";
  private String id = "";
  private final StringBuilder data = new StringBuilder();
  private boolean hasData;

  SseParser(Consumer<SseMessage> listener) {
    this.listener = listener;
  }

  void take(byte[] bytes, int from, int length) {
    int begin = from;
    for (int i = from; i < from + length; i++) {
      if (bytes[i] == '\n') {
        line.write(bytes, begin, i - begin);
        begin = i + 1;
        line(line.toString(StandardCharsets.UTF_8));
        line.reset();
      } else if (bytes[i] == '\r') {
        throw new AssertionError("a carriage return in the stream");
      }
    }
    line.write(bytes, begin, from + length - begin);
  }

  private void line(String text) {
    if (text.isEmpty()) {
      if (hasData) {
        listener.accept(new SseMessage(event.isEmpty() ? "message" : event, id, data.toString()));
      } else if (!event.isEmpty() || !id.isEmpty()) {
        throw new AssertionError("no data with event '" + event + "', id '" + id + "'");
      }
      event = "";
      id = "";
      data.setLength(0);
      hasData = false;
      return;
    }
    int colon = text.indexOf(':');
    String field = colon < 0 ? text : text.substring(0, colon);
    String value = colon < 0 ? "" : text.substring(colon + (text.startsWith(": ", colon) ? 2 : 1));
    switch (field) {
      case "" -> listener.accept(new SseMessage("comment", "", value));
      case "retry" -> listener.accept(new SseMessage("retry", "", value));
      case "event" -> event = value;
      case "id" -> id = value;
      case "data" -> {
        if (hasData) {
          throw new AssertionError("data on two lines");
        }
        hasData = true;
        data.append(value);
      }
      default -> throw new AssertionError("an unknown field: " + text);
    }
  }
}
