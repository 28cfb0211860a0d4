package io.varve.statemachine.store;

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
 * The canonical bytes of an append's events as the caller handed them in: per event the caller's
 * part of the header, then the length of the payload and the payload. They are encoded once, for
 * the digest and for the records. Reused from append to append; not thread-safe.
 */
public final class EncodedEvents {

  /** A buffer that a large append made grow beyond this is not kept. */
  private static final int KEPT_BYTES = 1 << 20;

  private final Sha256 sha256 = new Sha256();
  private final byte[] digest = new byte[ChainHash.BYTES];
  private final EventNames names = new EventNames();
  private boolean digested;

  private ByteWriter out = new ByteWriter(4 << 10);
  private int[] headerStarts = new int[16];
  private int[] sourceStarts = new int[16];
  private int[] headerEnds = new int[16];
  private int[] payloadStarts = new int[16];
  private int[] payloadEnds = new int[16];
  private int count;

  /** Encodes these events in place of those before. */
  public void encode(List<NewEvent> events) {
    clear();
    for (NewEvent event : events) {
      Timestamp time = event.getOccurred();
      begin(event.getTombstone(), event.hasOccurred(), time.getSeconds(), time.getNanos());
      writeFields(event);
      payload(event.getData());
    }
  }

  /** The same of events as they were stored, for their digest alone. */
  public void encodeStored(List<StoredEvent> events) {
    clear();
    for (StoredEvent event : events) {
      begin();
      out.write(event.handedIn());
      payload(event.data());
    }
  }

  /** Forgets all events. */
  public void clear() {
    if (out.array().length > KEPT_BYTES) {
      out = new ByteWriter(4 << 10);
    }
    out.clear();
    count = 0;
    digested = false;
  }

  /**
   * Begins another event. Its fields follow in the order of the record, and its payload ends it.
   *
   * @param occurred whether it has an occurred time, of these seconds and nanoseconds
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

  /** Says how many of the next fields are tags. */
  public void tagCount(int tags) {
    out.writeVarint(tags);
  }

  /** Ends an event. */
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

  /** How many events it has. */
  public int count() {
    return count;
  }

  /** Decodes a source's name. Given the same bytes, {@link #names} then has the same string. */
  public String source(byte[] bytes, int offset, int length) {
    return names.source(bytes, offset, length);
  }

  /** The names by which an event is found. Valid until the next call. */
  EventNames names(int index) {
    names.start(out.array(), sourceStarts[index]);
    return names;
  }

  /** The first eight bytes of the SHA-256 of all of it. */
  public long digestHigh() {
    digest();
    return ByteReader.longAt(digest, 0);
  }

  /** The next eight bytes of the SHA-256 of all of it. */
  public long digestLow() {
    digest();
    return ByteReader.longAt(digest, Long.BYTES);
  }

  /** Only appends with an id are asked for it. */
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

  int payloadLength(int index) {
    return payloadEnds[index] - payloadStarts[index];
  }

  /** Whether a stored event holds just what the caller of an encoded one handed in. */
  public boolean isIn(StoredEvent stored, int index) {
    return stored
            .handedIn()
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

  void writePayload(int index, ByteWriter target) {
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
