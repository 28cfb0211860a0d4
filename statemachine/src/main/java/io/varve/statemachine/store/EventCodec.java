package io.varve.statemachine.store;

import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoredEvent;

/**
 * Writes the headers of event records, which {@link StoredEvent} reads. {@code
 * docs/storage-format.md} specifies the bytes; they are hashed, so no change to them is small.
 */
final class EventCodec {

  private EventCodec() {}

  /**
   * How long the header of an event is.
   *
   * @param clientSequence its number in its origin, or {@link StoredEvent#NO_ORIGIN}
   * @param origin the origin's {@link OriginName#headerPart}; empty without an origin
   */
  static int headerLength(
      EncodedEvents events,
      int index,
      long position,
      long version,
      long recordedMicros,
      long clientSequence,
      byte[] origin) {
    return lengthBeforeFlags(position, version, recordedMicros)
        + events.headerLength(index)
        + ByteWriter.varintLength(clientSequence)
        + origin.length;
  }

  /** How many bytes stand before the part that the caller handed in. */
  static int lengthBeforeFlags(long position, long version, long recordedMicros) {
    return 1
        + ByteWriter.varintLength(position)
        + ByteWriter.varintLength(version)
        + ByteWriter.varintLength(recordedMicros);
  }

  /** Writes the header of an event. See {@link #headerLength}. */
  static void writeHeader(
      int format,
      EncodedEvents events,
      int index,
      long position,
      long version,
      long recordedMicros,
      long clientSequence,
      byte[] origin,
      ByteWriter out) {
    out.writeByte(format);
    out.writeVarint(position);
    out.writeVarint(version);
    out.writeVarint(recordedMicros);
    events.writeHeader(index, out);
    out.writeVarint(clientSequence);
    out.write(origin);
  }
}
