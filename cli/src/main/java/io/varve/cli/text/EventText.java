package io.varve.cli.text;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.text.Printable;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Formats events one per line, in columns that widen as needed. Unlike JSON output, it truncates
 * long payloads. Not thread-safe.
 */
public final class EventText {

  private static final int MAX_PAYLOAD_CHARACTERS = 200;

  /** Maximum column width; longer values overflow. */
  private static final int MAX_COLUMN = 40;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private int positionWidth = 6;
  private int sourceWidth = 14;
  private int typeWidth = 14;

  public String line(Event event) {
    if (event.isMissing()) {
      return "   ...  expired: "
          + (event.source().isEmpty() ? "" : Printable.line(event.source()) + " ")
          + event.data().toUtf8();
    }
    String position = Long.toString(event.position());
    String source = Printable.line(event.source()) + " v" + event.version();
    String type = Printable.line(event.type());
    positionWidth = Math.max(positionWidth, position.length());
    sourceWidth = Math.max(sourceWidth, Math.min(source.length(), MAX_COLUMN));
    typeWidth = Math.max(typeWidth, Math.min(type.length(), MAX_COLUMN));
    StringBuilder line = new StringBuilder(160);
    line.append(" ".repeat(positionWidth - position.length())).append(position);
    line.append("  ").append(TIME.format(event.recorded()));
    pad(line.append("  ").append(source), sourceWidth - source.length());
    pad(line.append("  ").append(type), typeWidth - type.length());
    String rest = rest(event);
    if (!rest.isEmpty()) {
      line.append("  ").append(rest);
    }
    return line.toString().stripTrailing();
  }

  private static String rest(Event event) {
    StringJoiner rest = new StringJoiner("  ");
    String payload = payload(event.data(), event.contentType());
    if (!payload.isEmpty()) {
      rest.add(payload);
    }
    label(rest, "key", event.key());
    if (event.tombstone()) {
      rest.add("tombstone");
    }
    label(rest, "sourceType", event.sourceType());
    label(rest, "streamType", event.streamType());
    label(rest, "streamId", event.streamId());
    for (String tag : event.tags()) {
      rest.add("#" + Printable.line(tag));
    }
    label(rest, "occurred", event.occurred().map(Instant::toString).orElse(""));
    label(rest, "id", event.id());
    return rest.toString();
  }

  private static void label(StringJoiner rest, String name, String value) {
    if (!value.isEmpty()) {
      rest.add(name + "=" + Printable.line(value));
    }
  }

  private static String payload(Bytes data, String contentType) {
    if (data.isEmpty()) {
      return "";
    }
    Optional<String> json = EventJson.json(data, contentType);
    if (json.isEmpty()) {
      return "("
          + data.size()
          + " bytes"
          + (contentType.isEmpty() ? "" : " of " + Printable.line(contentType))
          + ")";
    }
    String text = Printable.line(json.get());
    return text.length() <= MAX_PAYLOAD_CHARACTERS
        ? text
        : text.substring(0, MAX_PAYLOAD_CHARACTERS) + "… (" + data.size() + " bytes)";
  }

  private static void pad(StringBuilder line, int blanks) {
    line.append(" ".repeat(Math.max(0, blanks)));
  }
}
