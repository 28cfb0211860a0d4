package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.ErasedFields;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemType;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and reads the data of {@link SystemType#NOTICE}. Every node must write the same bytes. */
public final class Notice {
  private static final String UP_TO_VERSION = ",\"upToVersion\":";

  private static final String REDACTED = ",\"redacted\":[";
  private static final Pattern REDACTED_EVENT =
      Pattern.compile("\"position\":(\\d{1,18}),\"digest\":\"(\\p{XDigit}{64})\"");

  /**
   * An event whose fields were erased.
   *
   * @param digest that of its new erasable part, which the chain hash proves through the notice
   */
  public record Redacted(long version, long position, ByteString digest) {}

  private Notice() {}

  /**
   * Creates the notice for erased events of one source.
   *
   * @param upToVersion the version up to which it also covers expired events; 0 = none
   */
  public static NewEvent of(
      String source,
      List<Long> versions,
      List<Long> positions,
      long upToVersion,
      String reason,
      String by) {
    return event(
        source,
        start(versions, positions, reason, by)
            + (upToVersion > 0 ? UP_TO_VERSION + upToVersion : "")
            + "}");
  }

  /**
   * Creates the notice for events of one source whose fields were erased. It lists no versions, for
   * which released readers would delete their copies.
   *
   * @param fields empty if they are no longer known
   */
  public static NewEvent ofFields(
      String source, List<Redacted> events, ErasedFields fields, String reason, String by) {
    StringJoiner redacted = new StringJoiner(",", REDACTED, "]");
    for (Redacted event : events) {
      redacted.add(
          "{\"version\":"
              + event.version()
              + ",\"position\":"
              + event.position()
              + ",\"digest\":\""
              + HexFormat.of().formatHex(event.digest().toByteArray())
              + "\"}");
    }
    String named =
        ",\"fields\":{\"data\":"
            + texts(fields.getDataList())
            + ",\"metadata\":"
            + texts(fields.getMetadataList())
            + ",\"tagNames\":"
            + texts(fields.getTagNamesList())
            + "}";
    return event(
        source,
        start(List.of(), List.of(), reason, by)
            + redacted
            + (fields.equals(ErasedFields.getDefaultInstance()) ? "" : named)
            + "}");
  }

  private static String start(List<Long> versions, List<Long> positions, String reason, String by) {
    return "{\"versions\":"
        + list(versions)
        + ",\"positions\":"
        + list(positions)
        + ",\"reason\":"
        + text(reason)
        + ",\"by\":"
        + text(by);
  }

  private static NewEvent event(String source, String json) {
    return NewEvent.newBuilder()
        .setSource(source)
        .setType(SystemType.NOTICE.type())
        .setData(ByteString.copyFromUtf8(json))
        .build();
  }

  /** Whether an event is the notice of a field erasure. */
  public static boolean isOfFields(StoredEvent event) {
    return event.type().equals(SystemType.NOTICE.type())
        && event.data().toStringUtf8().contains(REDACTED);
  }

  /** By position, the digests that the notice of a field erasure lists; else none. */
  public static Map<Long, ByteString> digests(StoredEvent event) {
    Map<Long, ByteString> digests = new LinkedHashMap<>();
    Matcher listed = REDACTED_EVENT.matcher(isOfFields(event) ? event.data().toStringUtf8() : "");
    while (listed.find()) {
      digests.put(Long.valueOf(listed.group(1)), ByteString.fromHex(listed.group(2)));
    }
    return digests;
  }

  /** The positions that an event names, if it is a notice of either kind; else none. */
  public static List<Long> positions(StoredEvent event) {
    if (isOfFields(event)) {
      return List.copyOf(digests(event).keySet());
    }
    if (!event.type().equals(SystemType.NOTICE.type())) {
      return List.of();
    }
    String json = event.data().toStringUtf8();
    String name = "\"positions\":[";
    int start = json.indexOf(name);
    int end = json.indexOf(']', start);
    try {
      return start < 0 || end < 0
          ? List.of()
          : Stream.of(json.substring(start + name.length(), end).split(",", -1))
              .map(Long::valueOf)
              .toList();
    } catch (NumberFormatException e) {
      return List.of();
    }
  }

  /** Whether an event is a notice that covers its source up to exactly this version. */
  public static boolean covers(StoredEvent event, long version) {
    return event.type().equals(SystemType.NOTICE.type())
        && event.data().toStringUtf8().endsWith(UP_TO_VERSION + version + "}");
  }

  private static String list(List<Long> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(",", "[", "]"));
  }

  private static String texts(List<String> texts) {
    return texts.stream().map(Notice::text).collect(Collectors.joining(",", "[", "]"));
  }

  private static String text(String text) {
    StringBuilder json = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char one = text.charAt(i);
      json.append(
          one < ' ' || one == '"' || one == '\\'
              ? "\\u" + HexFormat.of().toHexDigits(one)
              : String.valueOf(one));
    }
    return json.append('"').toString();
  }
}
