package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.fields.Redaction;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An event as the log stores it: a view of its record's bytes, and the only reader of their layout
 * ({@code docs/storage-format.md}). Labels that were not set are empty strings. Immutable.
 *
 * <p>Two are equal if their records are, whatever their salts.
 */
public final class StoredEvent implements Lookup {

  /** The first byte of a record from before format level 4. */
  public static final int FORMAT = 1;

  /** The format with the same layout whose hash can still be verified after erasure. */
  public static final int ERASABLE_FORMAT = 2;

  /** The format of an erased event, in which a proof replaces salt and payload. */
  static final int STUB_FORMAT = 3;

  /** The format of a marker for expired events. Never stored. */
  static final int MISSING_FORMAT = 4;

  /** The format of an event whose fields were erased. Its {@link Stub} precedes the flags. */
  static final int REDACTED_FORMAT = 5;

  /** The length of the salt between header and payload. */
  public static final int SALT_BYTES = 16;

  /** The sequence number of an event that is not local-first. */
  public static final int NO_ORIGIN = 0;

  /** The bits of a record's flags. */
  public static final int TOMBSTONE = 1;

  public static final int OCCURRED = 2;

  // Indexes of the record's strings, in record order; {@link #FIELD_NUMBERS} maps them to protobuf
  // fields. Tags precede the key. Only local-first events have the last two.
  private static final int SOURCE = 0;
  private static final int TYPE = 1;
  private static final int SOURCE_TYPE = 2;
  private static final int STREAM_TYPE = 3;
  private static final int STREAM_ID = 4;
  private static final int KEY = 5;
  private static final int CONTENT_TYPE = 6;
  private static final int ID = 7;
  private static final int METADATA = 8;
  private static final int CLIENT_ID = 9;
  private static final int BUFFER_ID = 10;
  private static final int[] FIELD_NUMBERS = {
    RecordedEvent.SOURCE_FIELD_NUMBER,
    RecordedEvent.TYPE_FIELD_NUMBER,
    RecordedEvent.SOURCE_TYPE_FIELD_NUMBER,
    RecordedEvent.STREAM_TYPE_FIELD_NUMBER,
    RecordedEvent.STREAM_ID_FIELD_NUMBER,
    RecordedEvent.KEY_FIELD_NUMBER,
    RecordedEvent.CONTENT_TYPE_FIELD_NUMBER,
    RecordedEvent.ID_FIELD_NUMBER,
    RecordedEvent.METADATA_FIELD_NUMBER,
    RecordedEvent.CLIENT_ID_FIELD_NUMBER,
    RecordedEvent.BUFFER_ID_FIELD_NUMBER
  };
  private static final int FIRST_TAG = FIELD_NUMBERS.length;

  /** The maximum that field numbers and times add to a message, plus one byte per tag. */
  private static final int MESSAGE_OVERHEAD = 64;

  /** The initial tag capacity of {@link #spans}. */
  private static final int USUAL_TAGS = 2;

  private final byte[] record;
  private final int format;
  private final long position;
  private final long version;
  private final long recordedMicros;
  private final int flags;
  private final Optional<Timestamp> occurred;
  private final long clientSequence;

  // The offset after the recorded time.
  private final int numbersEnd;
  // The offset of the client-supplied part of the header.
  private final int clientSuppliedStart;
  private final int sourceStart;
  private final int clientSuppliedEnd;
  private final int headerLength;

  /** Offset and length of each string, then of each tag. */
  private final int[] spans;

  private final int tagCount;

  // Decoded lazily. The race between threads is benign.
  private @Nullable String @Nullable [] texts;
  private @Nullable ByteString message;

  private StoredEvent(byte[] record) {
    this.record = record;
    ByteReader in = new ByteReader(record);
    format = in.readByte();
    if (format < FORMAT || format > REDACTED_FORMAT) {
      throw new StoreException(
          "it has format " + format + ", not " + FORMAT + " to " + REDACTED_FORMAT);
    }
    position = in.readVarint();
    version = in.readVarint();
    recordedMicros = in.readVarint();
    numbersEnd = in.offset();
    if (format == REDACTED_FORMAT) {
      in.skipString();
    }
    clientSuppliedStart = in.offset();
    flags = in.readByte();
    occurred =
        (flags & OCCURRED) == 0
            ? Optional.empty()
            : Optional.of(
                Timestamp.newBuilder()
                    .setSeconds(in.readSignedVarint())
                    .setNanos((int) in.readSignedVarint())
                    .build());
    sourceStart = in.offset();
    int[] found = new int[2 * (FIRST_TAG + USUAL_TAGS)];
    skip(in, found, SOURCE, KEY);
    tagCount = in.readLength();
    spans = tagCount <= USUAL_TAGS ? found : Arrays.copyOf(found, 2 * (FIRST_TAG + tagCount));
    skip(in, spans, FIRST_TAG, FIRST_TAG + tagCount);
    skip(in, spans, KEY, CLIENT_ID);
    clientSuppliedEnd = in.offset();
    clientSequence = in.readVarint();
    if (clientSequence != NO_ORIGIN) {
      skip(in, spans, CLIENT_ID, FIRST_TAG);
    }
    headerLength = in.offset();
    in.skip(SALT_BYTES);
  }

  private static void skip(ByteReader in, int[] spans, int from, int to) {
    for (int field = from; field < to; field++) {
      int length = in.readLength();
      spans[2 * field] = in.offset();
      spans[2 * field + 1] = length;
      in.skip(length);
    }
  }

  /**
   * Wraps a record, which must not change afterwards.
   *
   * @throws StoreException if it is truncated or has an unknown format
   */
  public static StoredEvent of(byte[] record) {
    try {
      return new StoredEvent(record);
    } catch (StoreException e) {
      throw new StoreException("an event record cannot be read: " + e.getMessage(), e);
    }
  }

  /** Like {@link #of}, and checks that the record has the position it was stored under. */
  public static StoredEvent at(long position, byte[] record) {
    StoredEvent event = of(record);
    if (event.position != position) {
      throw new StoreException(
          "the event at position " + position + " records its position as " + event.position);
    }
    return event;
  }

  /** Whether this is the stub of an erased event. */
  public boolean isErased() {
    return format == STUB_FORMAT;
  }

  /** Whether fields of this event were erased. */
  public boolean isRedacted() {
    return format == REDACTED_FORMAT;
  }

  /** Whether an erasure of either kind has replaced the committed record: see {@link Stub}. */
  public boolean hasStub() {
    return isErased() || isRedacted();
  }

  /** Whether this is a marker for expired events: see {@link GapMarkers}. */
  public boolean isMissing() {
    return format == MISSING_FORMAT;
  }

  /** Whether it is from before format level 4, and no erasure has changed it. */
  public boolean hasFirstFormat() {
    return format == FORMAT;
  }

  /** The bytes that survive erasure: position, version, recorded time and source. */
  public ByteString kept() {
    int sourceEnd = spans[2 * SOURCE] + spans[2 * SOURCE + 1];
    return bytes(1, numbersEnd - 1).concat(bytes(sourceStart, sourceEnd - sourceStart));
  }

  /** The bytes that erasure replaces with their digest: from the flags on, including the salt. */
  public ByteString erasable() {
    return bytes(clientSuppliedStart, record.length - clientSuppliedStart);
  }

  /** The encoded {@link Stub}, if it {@linkplain #hasStub has one}. */
  ByteString stub() {
    if (isErased()) {
      return bytes(headerLength, record.length - headerLength);
    }
    ByteReader in = new ByteReader(record);
    in.seek(numbersEnd);
    return in.readBytes();
  }

  /** The parts that a field erasure can change. */
  public Redaction.Parts parts() {
    return new Redaction.Parts(tags(), data(), metadata());
  }

  /** Encodes the record that replaces this event after an erasure of its fields. */
  public byte[] redacted(Redaction.Parts parts, ByteString salt, Stub stub) {
    ByteWriter out = new ByteWriter(record.length + 128);
    out.writeByte(REDACTED_FORMAT);
    out.write(record, 1, numbersEnd - 1);
    out.writeBytes(stub.encode());
    out.write(record, clientSuppliedStart, sourceStart - clientSuppliedStart);
    copyStrings(SOURCE, KEY, out);
    out.writeVarint(parts.tags().size());
    parts.tags().forEach(out::writeString);
    copyStrings(KEY, METADATA, out);
    out.writeBytes(parts.metadata());
    out.write(record, clientSuppliedEnd, headerLength - clientSuppliedEnd);
    out.write(salt);
    out.write(parts.data());
    return out.toByteArray();
  }

  private void copyStrings(int from, int to, ByteWriter out) {
    for (int field = from; field < to; field++) {
      out.writeBytes(bytes(spans[2 * field], spans[2 * field + 1]));
    }
  }

  /** The event's position in the log, from 1. */
  public long position() {
    return position;
  }

  /** Its source's version with this event, from 1. */
  public long version() {
    return version;
  }

  /** When the log recorded it, in microseconds since 1970. */
  public long recordedMicros() {
    return recordedMicros;
  }

  public String source() {
    return text(SOURCE);
  }

  public String type() {
    return text(TYPE);
  }

  public String sourceType() {
    return text(SOURCE_TYPE);
  }

  public String streamType() {
    return text(STREAM_TYPE);
  }

  public String streamId() {
    return text(STREAM_ID);
  }

  public String key() {
    return text(KEY);
  }

  public String contentType() {
    return text(CONTENT_TYPE);
  }

  public String id() {
    return text(ID);
  }

  public String clientId() {
    return text(CLIENT_ID);
  }

  public String bufferId() {
    return text(BUFFER_ID);
  }

  /** The sequence number in the client's buffer, from 1; {@link #NO_ORIGIN} if not local-first. */
  public long clientSequence() {
    return clientSequence;
  }

  /** The tags, in the order that the client gave them. */
  public List<String> tags() {
    return new AbstractList<>() {
      @Override
      public String get(int index) {
        return text(FIRST_TAG + Objects.checkIndex(index, size()));
      }

      @Override
      public int size() {
        return tagCount;
      }
    };
  }

  public boolean tombstone() {
    return (flags & TOMBSTONE) != 0;
  }

  /** When it happened, by the caller's clock. */
  public Optional<Timestamp> occurred() {
    return occurred;
  }

  public ByteString metadata() {
    return bytes(spans[2 * METADATA], spans[2 * METADATA + 1]);
  }

  public ByteString data() {
    return bytes(dataStart(), record.length - dataStart());
  }

  /** The record up to the salt, which the chain hash covers as it is. */
  public ByteString header() {
    return bytes(0, headerLength);
  }

  public ByteString salt() {
    return bytes(headerLength, SALT_BYTES);
  }

  /** The client-supplied part of the header, from the flags to the metadata. */
  public ByteString clientSupplied() {
    return bytes(clientSuppliedStart, clientSuppliedEnd - clientSuppliedStart);
  }

  /** The size of the record in bytes. */
  public int size() {
    return record.length;
  }

  /** The encoded {@code RecordedEvent}, built without the dominant cost of decoding strings. */
  public ByteString message() {
    ByteString known = message;
    if (known == null) {
      MessageWriter out = new MessageWriter(maxMessageBytes());
      write(out);
      known = out.written();
      message = known;
    }
    return known;
  }

  private int maxMessageBytes() {
    return record.length + MESSAGE_OVERHEAD + tagCount;
  }

  /** Encodes a message that consists of one repeated field with these events. */
  public static ByteString messageOf(int field, List<StoredEvent> events) {
    int max = 0;
    for (StoredEvent event : events) {
      max += MessageWriter.MAX_PREFIX_BYTES + event.maxMessageBytes();
    }
    MessageWriter out = new MessageWriter(max);
    for (StoredEvent event : events) {
      ByteString known = event.message;
      if (known == null) {
        int start = out.begin(field);
        event.write(out);
        out.end(start);
      } else {
        out.bytes(field, known);
      }
    }
    return out.written();
  }

  private void write(MessageWriter out) {
    out.number(RecordedEvent.POSITION_FIELD_NUMBER, position);
    out.number(RecordedEvent.VERSION_FIELD_NUMBER, version);
    out.time(
        RecordedEvent.RECORDED_FIELD_NUMBER,
        recordedMicros / 1_000_000,
        (int) (recordedMicros % 1_000_000 * 1_000));
    out.number(RecordedEvent.TOMBSTONE_FIELD_NUMBER, tombstone() ? 1 : 0);
    if (occurred.isPresent()) {
      Timestamp time = occurred.get();
      out.time(RecordedEvent.OCCURRED_FIELD_NUMBER, time.getSeconds(), time.getNanos());
    }
    out.number(RecordedEvent.CLIENT_SEQUENCE_FIELD_NUMBER, clientSequence);
    for (int field = 0; field < FIRST_TAG + tagCount; field++) {
      if (field >= FIRST_TAG || spans[2 * field + 1] > 0) {
        int number = field < FIRST_TAG ? FIELD_NUMBERS[field] : RecordedEvent.TAGS_FIELD_NUMBER;
        out.bytes(number, record, spans[2 * field], spans[2 * field + 1]);
      }
    }
    if (dataStart() < record.length) {
      out.bytes(RecordedEvent.DATA_FIELD_NUMBER, record, dataStart(), record.length - dataStart());
    }
  }

  /** Parses {@link #message()}. */
  public RecordedEvent toMessage() {
    try {
      return RecordedEvent.parseFrom(message());
    } catch (InvalidProtocolBufferException e) {
      throw new StoreException("the event at position " + position + " is malformed", e);
    }
  }

  private int dataStart() {
    return isErased() ? record.length : headerLength + SALT_BYTES;
  }

  private ByteString bytes(int offset, int length) {
    return length == 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(record, offset, length);
  }

  private String text(int field) {
    @Nullable String[] known = texts;
    if (known == null) {
      known = new String[FIRST_TAG + tagCount];
      texts = known;
    }
    String text = known[field];
    if (text == null) {
      text = new String(record, spans[2 * field], spans[2 * field + 1], StandardCharsets.UTF_8);
      known[field] = text;
    }
    return text;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof StoredEvent event
        && header().equals(event.header())
        && data().equals(event.data());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(position);
  }

  @Override
  public String toString() {
    return TextFormat.printer().emittingSingleLine(true).printToString(toMessage());
  }
}
