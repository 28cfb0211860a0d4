package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemType;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and reads the data of {@link SystemType#NOTICE}. Every node must write the same bytes. */
public final class Notice {
  private static final String UP_TO_VERSION = ",\"upToVersion\":";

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
    String json =
        "{\"versions\":"
            + list(versions)
            + ",\"positions\":"
            + list(positions)
            + ",\"reason\":"
            + text(reason)
            + ",\"by\":"
            + text(by)
            + (upToVersion > 0 ? UP_TO_VERSION + upToVersion : "")
            + "}";
    return NewEvent.newBuilder()
        .setSource(source)
        .setType(SystemType.NOTICE.type())
        .setData(ByteString.copyFromUtf8(json))
        .build();
  }

  /** The positions that an event names, if it is a notice; else none. */
  public static List<Long> positions(StoredEvent event) {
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
