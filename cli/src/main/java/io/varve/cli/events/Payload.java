package io.varve.cli.events;

import io.varve.cli.command.CommandException;
import io.varve.client.Bytes;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.client.internal.text.Printable;
import io.varve.text.NotTextException;
import io.varve.text.SavedText;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * A user-supplied payload.
 *
 * @param data the bytes to append
 * @param contentType the media type; empty = JSON or no payload
 */
record Payload(Bytes data, String contentType) {
  private static final String BYTES = "application/octet-stream";

  /** Matches the start of JSON, but not {@code [section]} or {@code [2026-11-21]}. */
  private static final Pattern JSON_BEGINS = Pattern.compile("\\s*(\\{\\s*[\"'}]|\\[\\s*[\\[{\"])");

  private static final int BEGINNING_BYTES = 1_024;

  /**
   * Creates a payload from a file. JSON is converted to UTF-8 without a byte-order mark; nothing
   * else is changed.
   *
   * @param name the file's name, for messages
   * @param contentType the media type; empty = auto-detect
   * @throws CommandException if the content should be JSON but is malformed; the message gives the
   *     location
   */
  static Payload of(byte[] content, String name, String contentType) {
    if (!EventJson.isJson(contentType)) {
      return new Payload(Bytes.wrap(content), contentType);
    }
    boolean meant = !contentType.isEmpty() || seemsJson(content, name);
    if (content.length == 0 && !meant) {
      return new Payload(Bytes.empty(), "");
    }
    try {
      String text = SavedText.decode(content);
      var _ = Json.compact(text);
      return new Payload(Bytes.utf8(text), contentType);
    } catch (JsonSyntaxException | NotTextException e) {
      if (!meant) {
        return new Payload(Bytes.wrap(content), BYTES);
      }
      throw CommandException.invalid(
          name
              + " is not JSON: "
              + Printable.line(String.valueOf(e.getMessage()))
              + "; to append it unchanged, give its type, such as --content-type "
              + BYTES,
          "--data");
    }
  }

  private static boolean seemsJson(byte[] content, String name) {
    String beginning =
        new String(
            content, 0, Math.min(content.length, BEGINNING_BYTES), StandardCharsets.ISO_8859_1);
    // Drop byte-order marks and UTF-16's zero bytes.
    String ascii = beginning.replaceAll("[^\\x01-\\x7f]", "");
    return name.toLowerCase(Locale.ROOT).endsWith(".json")
        || JSON_BEGINS.matcher(ascii).lookingAt();
  }
}
