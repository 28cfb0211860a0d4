package io.varve.client.internal.read;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Timestamp;
import com.google.protobuf.WireFormat;
import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.proto.v1.RecordedEvent;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Decodes the {@link RecordedEvent}s in a byte array directly into events, without protobuf
 * objects. Consecutive events share equal strings and timestamps. Not thread-safe.
 */
final class EventDecoder {
  private static final int NUMBER = WireFormat.WIRETYPE_VARINT;
  private static final int SIZED = WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int FIELDS = RecordedEvent.CLIENT_SEQUENCE_FIELD_NUMBER + 1;

  private final byte[] bytes;
  private final CodedInputStream in;

  // Per field number: the last value's byte range, including its length prefix, and decoded form.
  private final int[] starts = new int[FIELDS];
  private final int[] ends = new int[FIELDS];
  private final Object[] values = new Object[FIELDS];

  /** Requires {@code in} to cover the whole of {@code bytes}. */
  EventDecoder(byte[] bytes, CodedInputStream in) {
    this.bytes = bytes;
    this.in = in;
  }

  /** Reads the next length-delimited event. */
  Event next() throws IOException {
    long position = 0;
    long version = 0;
    long clientSequence = 0;
    String source = "";
    String type = "";
    String sourceType = "";
    String streamType = "";
    String streamId = "";
    String key = "";
    String contentType = "";
    String id = "";
    String clientId = "";
    String bufferId = "";
    List<String> tags = new ArrayList<>(2);
    boolean tombstone = false;
    Bytes data = Bytes.empty();
    Bytes metadata = Bytes.empty();
    Optional<Instant> occurred = Optional.empty();
    Instant recorded = Instant.EPOCH;
    int outerLimit = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      switch (tag) {
        case RecordedEvent.POSITION_FIELD_NUMBER << 3 | NUMBER -> position = in.readUInt64();
        case RecordedEvent.SOURCE_FIELD_NUMBER << 3 | SIZED -> source = text(field);
        case RecordedEvent.VERSION_FIELD_NUMBER << 3 | NUMBER -> version = in.readUInt64();
        case RecordedEvent.TYPE_FIELD_NUMBER << 3 | SIZED -> type = text(field);
        case RecordedEvent.SOURCE_TYPE_FIELD_NUMBER << 3 | SIZED -> sourceType = text(field);
        case RecordedEvent.STREAM_TYPE_FIELD_NUMBER << 3 | SIZED -> streamType = text(field);
        case RecordedEvent.STREAM_ID_FIELD_NUMBER << 3 | SIZED -> streamId = text(field);
        case RecordedEvent.TAGS_FIELD_NUMBER << 3 | SIZED -> tags.add(text(field));
        case RecordedEvent.KEY_FIELD_NUMBER << 3 | SIZED -> key = text(field);
        case RecordedEvent.TOMBSTONE_FIELD_NUMBER << 3 | NUMBER -> tombstone = in.readBool();
        case RecordedEvent.DATA_FIELD_NUMBER << 3 | SIZED -> data = Bytes.wrap(in.readByteArray());
        case RecordedEvent.CONTENT_TYPE_FIELD_NUMBER << 3 | SIZED -> contentType = text(field);
        case RecordedEvent.METADATA_FIELD_NUMBER << 3 | SIZED ->
            metadata = Bytes.wrap(in.readByteArray());
        case RecordedEvent.OCCURRED_FIELD_NUMBER << 3 | SIZED ->
            occurred = Optional.of(time(field));
        case RecordedEvent.RECORDED_FIELD_NUMBER << 3 | SIZED -> recorded = time(field);
        case RecordedEvent.ID_FIELD_NUMBER << 3 | SIZED -> id = text(field);
        case RecordedEvent.CLIENT_ID_FIELD_NUMBER << 3 | SIZED -> clientId = text(field);
        case RecordedEvent.BUFFER_ID_FIELD_NUMBER << 3 | SIZED -> bufferId = text(field);
        case RecordedEvent.CLIENT_SEQUENCE_FIELD_NUMBER << 3 | NUMBER ->
            clientSequence = in.readUInt64();
        default -> in.skipField(tag);
      }
    }
    in.popLimit(outerLimit);
    return new Event(
        position,
        source,
        version,
        type,
        sourceType,
        streamType,
        streamId,
        tags,
        key,
        tombstone,
        data,
        contentType,
        metadata,
        occurred,
        recorded,
        id,
        clientId,
        bufferId,
        clientSequence);
  }

  private String text(int field) throws IOException {
    if (!skipsRepeated(field)) {
      keep(field, in.readStringRequireUtf8());
    }
    return (String) values[field];
  }

  private Instant time(int field) throws IOException {
    if (!skipsRepeated(field)) {
      keep(field, readTime());
    }
    return (Instant) values[field];
  }

  private Instant readTime() throws IOException {
    long seconds = 0;
    int nanos = 0;
    int end = in.readRawVarint32() + in.getTotalBytesRead();
    while (in.getTotalBytesRead() < end) {
      int tag = in.readRawVarint32();
      switch (tag) {
        case Timestamp.SECONDS_FIELD_NUMBER << 3 | NUMBER -> seconds = in.readInt64();
        case Timestamp.NANOS_FIELD_NUMBER << 3 | NUMBER -> nanos = in.readInt32();
        default -> in.skipField(tag);
      }
    }
    return Instant.ofEpochSecond(seconds, nanos);
  }

  /** Skips a value equal to the field's previous one; otherwise records its start offset. */
  private boolean skipsRepeated(int field) throws IOException {
    int start = in.getTotalBytesRead();
    int size = ends[field] - starts[field];
    if (size > 0
        && size <= bytes.length - start
        && Arrays.equals(bytes, starts[field], ends[field], bytes, start, start + size)) {
      in.skipRawBytes(size);
      return true;
    }
    starts[field] = start;
    return false;
  }

  private void keep(int field, Object value) {
    values[field] = value;
    ends[field] = in.getTotalBytesRead();
  }
}
