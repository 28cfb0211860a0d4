package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.varve.sources.OwnType;
import io.varve.statemachine.LogReader.Direction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What cursors give in place of expired events: an event of the type {@link OwnType#MISSING}. It
 * stands at the far end of what is missing, so that a walk that goes on behind it misses no more.
 */
public final class StandIns {
  private static final ByteString NO_SALT = ByteString.copyFrom(new byte[StoredEvent.SALT_BYTES]);

  private static final Pattern FIRST_POSITION = Pattern.compile("\"firstPosition\":(\\d+)");

  private StandIns() {}

  /** For all positions from one to another. */
  public static StoredEvent ofPositions(long first, long last, Direction direction) {
    return missing(
        direction == Direction.FORWARD ? last : first,
        0,
        "",
        "{" + range("Position", first, last) + "}");
  }

  /** For some positions from one to another, which a filter may have matched. */
  public static StoredEvent perhaps(long position, long first, long last) {
    return missing(position, 0, "", "{" + range("Position", first, last) + ",\"perhaps\":true}");
  }

  /** For all of a source's versions from one to another. */
  public static StoredEvent ofVersions(
      String source, long position, long first, long last, Direction direction) {
    return missing(
        position,
        direction == Direction.FORWARD ? last : first,
        source,
        "{" + range("Version", first, last) + "}");
  }

  /** The least position that a stand-in may be for. */
  public static long firstPosition(StoredEvent missing) {
    Matcher first = FIRST_POSITION.matcher(missing.data().toStringUtf8());
    return first.find() ? Long.parseLong(first.group(1)) : 1;
  }

  /** The same stand-in, at another position. */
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
            OwnType.MISSING,
            NO_SALT.concat(ByteString.copyFromUtf8(json))));
  }

  /** A header without labels, and what stands behind it. */
  static byte[] record(
      int format,
      long position,
      long version,
      long recordedMicros,
      String source,
      OwnType type,
      ByteString rest) {
    // Source type, stream type, stream id, tags, key, content type, id, metadata, origin.
    byte[] notSet = new byte[9];
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, 128);
    try {
      out.write((byte) format);
      out.writeUInt64NoTag(position);
      out.writeUInt64NoTag(version);
      out.writeUInt64NoTag(recordedMicros);
      out.write((byte) 0);
      out.writeStringNoTag(source);
      out.writeStringNoTag(type.type());
      out.writeRawBytes(notSet);
      out.writeRawBytes(rest);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteString().toByteArray();
  }
}
