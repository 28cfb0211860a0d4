package io.varve.node.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.statemachine.StoredEvent;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Encoded events in log order, packed into chunks. With an object per event, the garbage collector
 * would have millions to mark and move. Immutable.
 */
final class PackedEvents {
  static final PackedEvents NONE = new PackedEvents(new long[0], new int[1], new byte[0][]);

  /** Small, because adding events copies the last chunk. */
  private static final int CHUNK_BYTES = 4 << 10;

  /** An array's header, and the reference to it. */
  private static final int CHUNK_OVERHEAD = 24;

  private final long[] positions;

  /** Where each event starts, and where the last one ends. */
  private final int[] offsets;

  /** All but the last are full. */
  private final byte[][] chunks;

  private PackedEvents(long[] positions, int[] offsets, byte[][] chunks) {
    this.positions = positions;
    this.offsets = offsets;
    this.chunks = chunks;
  }

  PackedEvents plus(List<StoredEvent> later) {
    if (later.isEmpty()) {
      return this;
    }
    long[] allPositions = Arrays.copyOf(positions, size() + later.size());
    int[] allOffsets = Arrays.copyOf(offsets, allPositions.length + 1);
    int index = size();
    int end = offsets[index];
    for (StoredEvent event : later) {
      end += event.message().size();
      allPositions[index++] = event.position();
      allOffsets[index] = end;
    }
    byte[][] allChunks = grownTo(end);
    int offset = offsets[size()];
    for (StoredEvent event : later) {
      for (ByteString rest = event.message(); !rest.isEmpty(); ) {
        int length = Math.min(rest.size(), CHUNK_BYTES - offset % CHUNK_BYTES);
        rest.substring(0, length).copyTo(allChunks[offset / CHUNK_BYTES], offset % CHUNK_BYTES);
        rest = rest.substring(length);
        offset += length;
      }
    }
    return new PackedEvents(allPositions, allOffsets, allChunks);
  }

  /** Returns chunks of this total size, which share the full ones. */
  private byte[][] grownTo(int bytes) {
    byte[][] grown = Arrays.copyOf(chunks, chunkCount(bytes));
    for (int i = offsets[size()] / CHUNK_BYTES; i < grown.length; i++) {
      int length = Math.min(CHUNK_BYTES, bytes - i * CHUNK_BYTES);
      grown[i] = i < chunks.length ? Arrays.copyOf(chunks[i], length) : new byte[length];
    }
    return grown;
  }

  int encodedBytes() {
    return Integer.BYTES + size() * (Long.BYTES + Integer.BYTES) + offsets[size()];
  }

  void encode(ByteBuffer out) {
    out.putInt(size());
    for (int index = 0; index < size(); index++) {
      out.putLong(positions[index]).putInt(offsets[index + 1]);
    }
    for (byte[] chunk : chunks) {
      out.put(chunk);
    }
  }

  /** Reads what {@link #encode} wrote. */
  static PackedEvents decode(ByteBuffer in) {
    long[] positions = new long[in.getInt()];
    int[] offsets = new int[positions.length + 1];
    for (int index = 0; index < positions.length; index++) {
      positions[index] = in.getLong();
      offsets[index + 1] = in.getInt();
    }
    byte[][] chunks = NONE.grownTo(offsets[positions.length]);
    for (byte[] chunk : chunks) {
      in.get(chunk);
    }
    return new PackedEvents(positions, offsets, chunks);
  }

  int size() {
    return positions.length;
  }

  int heapBytes() {
    return heapBytes(size(), offsets[size()]);
  }

  private static int heapBytes(int events, int bytes) {
    return bytes + events * (Long.BYTES + Integer.BYTES) + chunkCount(bytes) * CHUNK_OVERHEAD;
  }

  /** The heap bytes that {@link #plus} would add. */
  int heapGrowth(List<StoredEvent> later) {
    int bytes = offsets[size()];
    for (StoredEvent event : later) {
      bytes += event.message().size();
    }
    return heapBytes(size() + later.size(), bytes) - heapBytes();
  }

  private static int chunkCount(int bytes) {
    return (bytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
  }

  /** The encoded size of a range of events, excluding {@code to}. */
  int bytes(int from, int to) {
    return offsets[to] - offsets[from];
  }

  long position(int index) {
    return positions[index];
  }

  ByteString event(int index) {
    ByteString event = ByteString.EMPTY;
    for (int offset = offsets[index]; offset < offsets[index + 1]; ) {
      int start = offset % CHUNK_BYTES;
      int length = Math.min(offsets[index + 1] - offset, CHUNK_BYTES - start);
      event =
          event.concat(
              UnsafeByteOperations.unsafeWrap(chunks[offset / CHUNK_BYTES], start, length));
      offset += length;
    }
    return event;
  }

  /** The number of events below a position. */
  int countBelow(long position) {
    int found = Arrays.binarySearch(positions, position);
    return found >= 0 ? found : -found - 1;
  }

  /** Whether an event has one of these ascending positions. */
  boolean hasAnyOf(long[] others) {
    boolean fewer = positions.length < others.length;
    for (long position : fewer ? positions : others) {
      if (Arrays.binarySearch(fewer ? others : positions, position) >= 0) {
        return true;
      }
    }
    return false;
  }
}
