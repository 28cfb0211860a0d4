package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.varve.proto.v1.RecordedEvent;

/**
 * Writes an event record as the API's message, without making strings and objects of its fields,
 * which costs more than reading it from the store.
 */
final class EventMessage {
  private final ByteWriter event;

  private EventMessage(int capacity) {
    event = new ByteWriter(capacity);
  }

  /** The encoded {@code RecordedEvent} of a record, which must be that of a position. */
  static ByteString of(byte[] record, long position) {
    // The salt is left out, and makes room for most of the field numbers.
    EventMessage message = new EventMessage(record.length + 16);
    message.write(record, position);
    return UnsafeByteOperations.unsafeWrap(message.event.array(), 0, message.event.size());
  }

  private void write(byte[] record, long position) {
    ByteReader in = new ByteReader(record);
    EventCodec.readFormat(in);
    EventCodec.requirePosition(position, in.readVarint());

    number(RecordedEvent.POSITION_FIELD_NUMBER, position);
    number(RecordedEvent.VERSION_FIELD_NUMBER, in.readVarint());
    long micros = in.readVarint();
    time(RecordedEvent.RECORDED_FIELD_NUMBER, micros / 1_000_000, micros % 1_000_000 * 1_000);
    int flags = in.readByte();
    if (EncodedEvents.isTombstone(flags)) {
      number(RecordedEvent.TOMBSTONE_FIELD_NUMBER, 1);
    }
    if (EncodedEvents.hasOccurred(flags)) {
      time(RecordedEvent.OCCURRED_FIELD_NUMBER, in.readSignedVarint(), in.readSignedVarint());
    }
    copy(RecordedEvent.SOURCE_FIELD_NUMBER, in);
    copy(RecordedEvent.TYPE_FIELD_NUMBER, in);
    copy(RecordedEvent.SOURCE_TYPE_FIELD_NUMBER, in);
    copy(RecordedEvent.STREAM_TYPE_FIELD_NUMBER, in);
    copy(RecordedEvent.STREAM_ID_FIELD_NUMBER, in);

    for (long tags = in.readVarint(); tags > 0; tags--) {
      copy(RecordedEvent.TAGS_FIELD_NUMBER, in);
    }
    copy(RecordedEvent.KEY_FIELD_NUMBER, in);
    copy(RecordedEvent.CONTENT_TYPE_FIELD_NUMBER, in);
    copy(RecordedEvent.ID_FIELD_NUMBER, in);
    copy(RecordedEvent.METADATA_FIELD_NUMBER, in);

    long sequence = in.readVarint();
    if (sequence != EventCodec.NO_ORIGIN) {
      number(RecordedEvent.CLIENT_SEQUENCE_FIELD_NUMBER, sequence);
      copy(RecordedEvent.CLIENT_ID_FIELD_NUMBER, in);
      copy(RecordedEvent.BUFFER_ID_FIELD_NUMBER, in);
    }
    in.skip(Salts.BYTES);
    delimited(RecordedEvent.DATA_FIELD_NUMBER, in.remaining());
    in.copyTo(event, in.remaining());
  }

  private void number(int field, long value) {
    event.writeVarint(field << 3 | WireFormat.WIRETYPE_VARINT);
    event.writeVarint(value);
  }

  private void time(int field, long seconds, long nanos) {
    delimited(field, 2 + ByteWriter.varintLength(seconds) + ByteWriter.varintLength(nanos));
    number(Timestamp.SECONDS_FIELD_NUMBER, seconds);
    number(Timestamp.NANOS_FIELD_NUMBER, nanos);
  }

  private void copy(int field, ByteReader in) {
    int length = in.readLength();
    if (length > 0) {
      delimited(field, length);
      in.copyTo(event, length);
    }
  }

  private void delimited(int field, int length) {
    event.writeVarint(field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    event.writeVarint(length);
  }
}
