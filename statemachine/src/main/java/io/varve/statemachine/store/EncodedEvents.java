package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.StoredEvent;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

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
  private boolean digested;

  private ByteWriter out = new ByteWriter(4 << 10);
  private int[] headerStarts = new int[16];
  private int[] sourceStarts = new int[16];
  private int[] sourceEnds = new int[16];
  private int[] headerEnds = new int[16];
  private int[] payloadStarts = new int[16];
  private int[] payloadEnds = new int[16];

  /** Encodes these events in place of those before. */
  public void encode(List<NewEvent> events) {
    encode(events, this::writeHeaderPart, NewEvent::getData);
  }

  /** The same of events as they were stored. */
  public void encodeStored(List<StoredEvent> events) {
    encode(events, (event, index) -> out.write(event.handedIn()), StoredEvent::data);
  }

  private <E> void encode(
      List<E> events, ObjIntConsumer<E> writeHeaderPart, Function<E, ByteString> data) {
    if (out.array().length > KEPT_BYTES) {
      out = new ByteWriter(4 << 10);
    }
    out.clear();
    ensure(events.size());
    for (int i = 0; i < events.size(); i++) {
      E event = events.get(i);
      ByteString payload = data.apply(event);
      headerStarts[i] = out.size();
      writeHeaderPart.accept(event, i);
      headerEnds[i] = out.size();
      out.writeVarint(payload.size());
      payloadStarts[i] = out.size();
      out.write(payload);
      payloadEnds[i] = out.size();
    }
    digested = false;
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
    hash.update(out.array(), sourceStarts[index], sourceEnds[index] - sourceStarts[index]);
  }

  void writeHeader(int index, ByteWriter target) {
    target.write(out.array(), headerStarts[index], headerLength(index));
  }

  void writePayload(int index, ByteWriter target) {
    target.write(out.array(), payloadStarts[index], payloadLength(index));
  }

  private void writeHeaderPart(NewEvent event, int index) {
    boolean occurred = event.hasOccurred();
    out.writeByte(
        (event.getTombstone() ? StoredEvent.TOMBSTONE : 0) | (occurred ? StoredEvent.OCCURRED : 0));
    if (occurred) {
      Timestamp time = event.getOccurred();
      out.writeSignedVarint(time.getSeconds());
      out.writeSignedVarint(time.getNanos());
    }
    sourceStarts[index] = out.size();
    out.writeString(event.getSource());
    sourceEnds[index] = out.size();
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

  private void ensure(int events) {
    if (events > headerStarts.length) {
      int capacity = Math.max(events, headerStarts.length * 2);
      headerStarts = Arrays.copyOf(headerStarts, capacity);
      sourceStarts = Arrays.copyOf(sourceStarts, capacity);
      sourceEnds = Arrays.copyOf(sourceEnds, capacity);
      headerEnds = Arrays.copyOf(headerEnds, capacity);
      payloadStarts = Arrays.copyOf(payloadStarts, capacity);
      payloadEnds = Arrays.copyOf(payloadEnds, capacity);
    }
  }
}
