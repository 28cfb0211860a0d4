package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Timestamp;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Encodes event records as docs/storage-format.md specifies, without the store's writer. */
public final class TestRecords {
  private TestRecords() {}

  /** The stored form of an event, with a salt of zeros. */
  public static StoredEvent of(RecordedEvent event) {
    return StoredEvent.of(bytes(event, 1, ByteString.copyFrom(new byte[16])).toByteArray());
  }

  /** A record of any format. */
  public static ByteString bytes(RecordedEvent event, int format, ByteString salt) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, 256);
    try {
      out.write((byte) format);
      out.writeUInt64NoTag(event.getPosition());
      out.writeUInt64NoTag(event.getVersion());
      out.writeUInt64NoTag(
          event.getRecorded().getSeconds() * 1_000_000 + event.getRecorded().getNanos() / 1_000);
      out.write((byte) ((event.getTombstone() ? 1 : 0) + (event.hasOccurred() ? 2 : 0)));
      if (event.hasOccurred()) {
        out.writeSInt64NoTag(event.getOccurred().getSeconds());
        out.writeSInt64NoTag(event.getOccurred().getNanos());
      }
      write(
          out,
          List.of(
              event.getSource(),
              event.getType(),
              event.getSourceType(),
              event.getStreamType(),
              event.getStreamId()));
      out.writeUInt64NoTag(event.getTagsCount());
      write(out, event.getTagsList());
      write(out, List.of(event.getKey(), event.getContentType(), event.getId()));
      out.writeBytesNoTag(event.getMetadata());
      out.writeUInt64NoTag(event.getClientSequence());
      write(
          out,
          event.getClientSequence() == 0
              ? List.of()
              : List.of(event.getClientId(), event.getBufferId()));
      out.writeRawBytes(salt);
      out.writeRawBytes(event.getData());
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteString();
  }

  private static void write(CodedOutputStream out, List<String> texts) throws IOException {
    for (String text : texts) {
      out.writeStringNoTag(text);
    }
  }

  /** Returns the event as a read would. Copies fields by name, so that none is missed. */
  public static RecordedEvent.Builder recorded(
      NewEvent event, long position, long version, long micros) {
    RecordedEvent.Builder recorded = RecordedEvent.newBuilder();
    event
        .getAllFields()
        .forEach((field, value) ->
            recorded.setField(
                RecordedEvent.getDescriptor().findFieldByName(field.getName()), value));
    return recorded
        .setPosition(position)
        .setVersion(version)
        .setRecorded(
            Timestamp.newBuilder()
                .setSeconds(micros / 1_000_000)
                .setNanos((int) (micros % 1_000_000 * 1_000)));
  }
}
