package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.sources.SystemType;
import io.varve.statemachine.LogReader.Direction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates the {@link SystemType#MISSING} markers that cursors return in place of expired events. A
 * marker has the position of the range's far end, so a read that resumes after it is past the
 * range.
 */
public final class GapMarkers {
  private static final ByteString NO_SALT = ByteString.copyFrom(new byte[StoredEvent.SALT_BYTES]);

  private static final String PERHAPS = ",\"perhaps\":true}";
  private static final Pattern FIRST_POSITION = Pattern.compile("\"firstPosition\":(\\d+)");

  private GapMarkers() {}

  /** A marker for an inclusive range of expired positions. */
  public static StoredEvent ofPositions(long first, long last, Direction direction) {
    return missing(
        direction == Direction.FORWARD ? last : first,
        0,
        "",
        "{" + range("Position", first, last) + "}");
  }

  /** A marker for a range with expired events that may have matched a filter. */
  public static StoredEvent perhaps(long position, long first, long last) {
    return missing(position, 0, "", "{" + range("Position", first, last) + PERHAPS);
  }

  /** Whether a marker was created by {@link #perhaps}. */
  public static boolean isUncertain(StoredEvent missing) {
    return missing.data().toStringUtf8().endsWith(PERHAPS);
  }

  /** A marker for an inclusive range of a source's expired versions. */
  public static StoredEvent ofVersions(
      String source, long position, long first, long last, Direction direction) {
    return missing(
        position,
        direction == Direction.FORWARD ? last : first,
        source,
        "{" + range("Version", first, last) + "}");
  }

  /** The lowest position that a marker may cover. */
  public static long firstPosition(StoredEvent missing) {
    Matcher first = FIRST_POSITION.matcher(missing.data().toStringUtf8());
    return first.find() ? Long.parseLong(first.group(1)) : 1;
  }

  /** Copies a marker to another position. */
  public static StoredEvent movedTo(long position, StoredEvent missing) {
    return missing(position, missing.version(), missing.source(), missing.data().toStringUtf8());
  }

  private static String range(String of, long first, long last) {
    return "\"first" + of + "\":" + first + ",\"last" + of + "\":" + last;
  }

  private static StoredEvent missing(long position, long version, String source, String json) {
    return StoredEvent.of(
        record(
            StoredEvent.MISSING_FORMAT,
            position,
            version,
            0,
            source,
            SystemType.MISSING,
            NO_SALT.concat(ByteString.copyFromUtf8(json))));
  }

  /** Encodes a record: a header without labels, followed by {@code rest}. */
  static byte[] record(
      int format,
      long position,
      long version,
      long recordedMicros,
      String source,
      SystemType type,
      ByteString rest) {
    // Source type, stream type, stream id, tags, key, content type, id, metadata, origin.
    byte[] notSet = new byte[9];
    ByteWriter out = new ByteWriter(128);
    out.writeByte(format);
    out.writeVarint(position);
    out.writeVarint(version);
    out.writeVarint(recordedMicros);
    out.writeByte(0);
    out.writeString(source);
    out.writeString(type.type());
    out.write(notSet);
    out.write(rest);
    return out.toByteArray();
  }
}
