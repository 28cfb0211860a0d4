package io.varve.statemachine.store.codec;

import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoredEvent;

/**
 * Writes the headers of event records, which {@link StoredEvent} reads. {@code
 * docs/storage-format.md} specifies the bytes; any change to them changes the chain hash.
 */
public final class RecordCodec {

  private RecordCodec() {}

  /**
   * The length of an event's header.
   *
   * @param clientSequence the sequence number, or {@link StoredEvent#NO_ORIGIN}
   * @param origin the encoded client and buffer ids; empty without an origin
   */
  public static int headerLength(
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

  /** The length of the header before its client-supplied part. */
  public static int lengthBeforeFlags(long position, long version, long recordedMicros) {
    return 1
        + ByteWriter.varintLength(position)
        + ByteWriter.varintLength(version)
        + ByteWriter.varintLength(recordedMicros);
  }

  /** Writes the header of an event. See {@link #headerLength}. */
  public static void writeHeader(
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
