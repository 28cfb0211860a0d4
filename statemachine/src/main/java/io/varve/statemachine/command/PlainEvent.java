package io.varve.statemachine.command;

import static io.varve.statemachine.command.WireFields.number;
import static io.varve.statemachine.command.WireFields.sized;

import com.google.protobuf.Timestamp;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.store.codec.EncodedEvents;
import java.util.Arrays;

/** The field offsets of an encoded {@link NewEvent}. Reused between events; not thread-safe. */
final class PlainEvent {
  // The arrays are indexed by field number, with the tags after the last field.
  private static final int FIRST_TAG = NewEvent.ID_FIELD_NUMBER + 1;
  private int[] ends = new int[2 * FIRST_TAG];
  private int[] lengths = new int[2 * FIRST_TAG];

  private int tags;
  private boolean tombstone;
  private boolean occurred;
  private long seconds;
  private int nanos;

  /** Reads an event, and returns whether it is well-formed and has only known fields, in order. */
  boolean read(WireFields in) {
    int end = in.enter();
    readSized(in, end, NewEvent.SOURCE_FIELD_NUMBER, NewEvent.STREAM_ID_FIELD_NUMBER);
    for (tags = 0; in.takes(sized(NewEvent.TAGS_FIELD_NUMBER), end); tags++) {
      if (!readTag(in, FIRST_TAG + tags)) {
        return false;
      }
    }
    readSized(in, end, NewEvent.KEY_FIELD_NUMBER, NewEvent.KEY_FIELD_NUMBER);
    tombstone = in.takes(number(NewEvent.TOMBSTONE_FIELD_NUMBER), end) && in.varint() != 0;
    readSized(in, end, NewEvent.DATA_FIELD_NUMBER, NewEvent.METADATA_FIELD_NUMBER);
    occurred = in.takes(sized(NewEvent.OCCURRED_FIELD_NUMBER), end);
    if (occurred && !readTime(in)) {
      return false;
    }
    readSized(in, end, NewEvent.ID_FIELD_NUMBER, NewEvent.ID_FIELD_NUMBER);
    return in.isAt(end)
        && lengths[NewEvent.SOURCE_FIELD_NUMBER] > 0
        && lengths[NewEvent.TYPE_FIELD_NUMBER] > 0
        && (!tombstone || lengths[NewEvent.KEY_FIELD_NUMBER] > 0);
  }

  private void readSized(WireFields in, int end, int firstField, int lastField) {
    for (int field = firstField; field <= lastField; field++) {
      lengths[field] = in.takes(sized(field), end) ? in.skip() : 0;
      ends[field] = in.offset();
    }
  }

  private boolean readTag(WireFields in, int field) {
    if (field == ends.length) {
      ends = Arrays.copyOf(ends, 2 * field);
      lengths = Arrays.copyOf(lengths, 2 * field);
    }
    lengths[field] = in.skip();
    ends[field] = in.offset();
    return lengths[field] > 0;
  }

  private boolean readTime(WireFields in) {
    int end = in.enter();
    seconds = in.takes(number(Timestamp.SECONDS_FIELD_NUMBER), end) ? in.varint() : 0;
    nanos = in.takes(number(Timestamp.NANOS_FIELD_NUMBER), end) ? (int) in.varint() : 0;
    return in.isAt(end);
  }

  /** Adds the event last read from {@code bytes} to {@code events}, in the storage encoding. */
  void addTo(EncodedEvents events, byte[] bytes) {
    events.begin(tombstone, occurred, seconds, nanos);
    for (int field = NewEvent.SOURCE_FIELD_NUMBER;
        field <= NewEvent.STREAM_ID_FIELD_NUMBER;
        field++) {
      write(field, events, bytes);
    }
    events.tagCount(tags);
    for (int tag = 0; tag < tags; tag++) {
      write(FIRST_TAG + tag, events, bytes);
    }
    write(NewEvent.KEY_FIELD_NUMBER, events, bytes);
    write(NewEvent.CONTENT_TYPE_FIELD_NUMBER, events, bytes);
    write(NewEvent.ID_FIELD_NUMBER, events, bytes);
    write(NewEvent.METADATA_FIELD_NUMBER, events, bytes);
    int data = NewEvent.DATA_FIELD_NUMBER;
    events.payload(bytes, ends[data] - lengths[data], lengths[data]);
  }

  private void write(int field, EncodedEvents events, byte[] bytes) {
    events.field(bytes, ends[field] - lengths[field], lengths[field]);
  }
}
