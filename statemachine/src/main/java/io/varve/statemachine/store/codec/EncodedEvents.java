package io.varve.statemachine.store.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoredEvent;
import java.util.Arrays;
import java.util.List;

/**
 * The canonical encoding of an append's events: for each, the client-supplied part of the header,
 * the payload length and the payload. Events are encoded once, for both the digest and the records.
 * Reused between appends; not thread-safe.
 */
public final class EncodedEvents {

  /** A buffer that has grown beyond this size is not reused. */
  private static final int KEPT_BYTES = 1 << 20;

  private final Sha256 sha256 = new Sha256();
  private final byte[] digest = new byte[ChainHasher.BYTES];
  private final EventNames names = new EventNames();
  private boolean digested;

  private ByteWriter out = new ByteWriter(4 << 10);
  private int[] headerStarts = new int[16];
  private int[] sourceStarts = new int[16];
  private int[] headerEnds = new int[16];
  private int[] payloadStarts = new int[16];
  private int[] payloadEnds = new int[16];
  private int count;

  /** Replaces the contents with these events. */
  public void encode(List<NewEvent> events) {
    clear();
    for (NewEvent event : events) {
      Timestamp time = event.getOccurred();
      begin(event.getTombstone(), event.hasOccurred(), time.getSeconds(), time.getNanos());
      writeFields(event);
      payload(event.getData());
    }
  }

  /** Replaces the contents with stored events. The result is valid only for the digest. */
  public void encodeStored(List<StoredEvent> events) {
    clear();
    for (StoredEvent event : events) {
      begin();
      out.write(event.clientSupplied());
      payload(event.data());
    }
  }

  public void clear() {
    if (out.array().length > KEPT_BYTES) {
      out = new ByteWriter(4 << 10);
    }
    out.clear();
    count = 0;
    digested = false;
  }

  /**
   * Starts an event. The caller then adds its fields in record order, and the payload last.
   *
   * @param occurred whether {@code seconds} and {@code nanos} hold an occurred time
   */
  public void begin(boolean tombstone, boolean occurred, long seconds, int nanos) {
    begin();
    out.writeByte((tombstone ? StoredEvent.TOMBSTONE : 0) | (occurred ? StoredEvent.OCCURRED : 0));
    if (occurred) {
      out.writeSignedVarint(seconds);
      out.writeSignedVarint(nanos);
    }
    sourceStarts[count] = out.size();
  }

  private void begin() {
    if (count == headerStarts.length) {
      grow();
    }
    headerStarts[count] = out.size();
  }

  /** Adds a string in UTF-8, or the metadata. */
  public void field(byte[] bytes, int offset, int length) {
    out.writeVarint(length);
    out.write(bytes, offset, length);
  }

  /** Writes the number of tag fields that follow. */
  public void tagCount(int tags) {
    out.writeVarint(tags);
  }

  /** Adds the payload, which ends the event. */
  public void payload(byte[] bytes, int offset, int length) {
    beginPayload(length);
    out.write(bytes, offset, length);
  }

  private void payload(ByteString payload) {
    beginPayload(payload.size());
    out.write(payload);
  }

  private void beginPayload(int length) {
    headerEnds[count] = out.size();
    out.writeVarint(length);
    payloadStarts[count] = out.size();
    payloadEnds[count++] = out.size() + length;
  }

  public int count() {
    return count;
  }

  /** Decodes a source name, and caches the string for {@link #names}. */
  public String source(byte[] bytes, int offset, int length) {
    return names.source(bytes, offset, length);
  }

  /** The indexed names of an event. Valid until the next call. */
  public EventNames names(int index) {
    names.start(out.array(), sourceStarts[index]);
    return names;
  }

  /** The first eight bytes of the encoding's SHA-256. */
  public long digestHigh() {
    digest();
    return ByteReader.longAt(digest, 0);
  }

  /** The second eight bytes of the encoding's SHA-256. */
  public long digestLow() {
    digest();
    return ByteReader.longAt(digest, Long.BYTES);
  }

  /** Computes the digest lazily, since only appends with an id need it. */
  private void digest() {
    if (!digested) {
      sha256.update(out.array(), 0, out.size());
      sha256.digest(digest);
      digested = true;
    }
  }

  int headerLength(int index) {
    return headerEnds[index] - headerStarts[index];
  }

  public int payloadLength(int index) {
    return payloadEnds[index] - payloadStarts[index];
  }

  /** Whether a stored event has the same client-supplied fields and payload as an encoded one. */
  public boolean isIn(StoredEvent stored, int index) {
    return stored
            .clientSupplied()
            .equals(
                UnsafeByteOperations.unsafeWrap(
                    out.array(), headerStarts[index], headerLength(index)))
        && stored
            .data()
            .equals(
                UnsafeByteOperations.unsafeWrap(
                    out.array(), payloadStarts[index], payloadLength(index)));
  }

  /** Hashes a new event's source, with its length. */
  void hashSource(int index, Sha256 hash) {
    ByteReader in = new ByteReader(out.array());
    in.seek(sourceStarts[index]);
    in.skipString();
    hash.update(out.array(), sourceStarts[index], in.offset() - sourceStarts[index]);
  }

  void writeHeader(int index, ByteWriter target) {
    target.write(out.array(), headerStarts[index], headerLength(index));
  }

  public void writePayload(int index, ByteWriter target) {
    target.write(out.array(), payloadStarts[index], payloadLength(index));
  }

  private void writeFields(NewEvent event) {
    out.writeString(event.getSource());
    out.writeString(event.getType());
    out.writeString(event.getSourceType());
    out.writeString(event.getStreamType());
    out.writeString(event.getStreamId());
    out.writeVarint(event.getTagsCount());
    for (int i = 0; i < event.getTagsCount(); i++) {
      out.writeString(event.getTags(i));
    }
    out.writeString(event.getKey());
    out.writeString(event.getContentType());
    out.writeString(event.getId());
    out.writeBytes(event.getMetadata());
  }

  private void grow() {
    int capacity = 2 * count;
    headerStarts = Arrays.copyOf(headerStarts, capacity);
    sourceStarts = Arrays.copyOf(sourceStarts, capacity);
    headerEnds = Arrays.copyOf(headerEnds, capacity);
    payloadStarts = Arrays.copyOf(payloadStarts, capacity);
    payloadEnds = Arrays.copyOf(payloadEnds, capacity);
  }
}
