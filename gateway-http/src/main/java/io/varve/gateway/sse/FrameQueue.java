package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpData;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * One stream's unsent data: queued frames and the chunk in flight, both charged to {@link
 * StreamMemory}. Not thread-safe.
 */
final class FrameQueue {

  /** The maximum chunk size. A larger frame is sent alone. */
  private static final int CHUNK_BYTES = 64 << 10;

  private final StreamMemory memory;
  private final Deque<Frame> waiting = new ArrayDeque<>();
  private int waitingBytes;
  private int chunkBytes;
  private long activeNanos = System.nanoTime();

  FrameQueue(StreamMemory memory) {
    this.memory = memory;
  }

  void add(Frame frame) {
    waiting.addLast(frame);
    waitingBytes += frame.size();
    memory.add(frame.size());
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /** Whether nothing is queued or in flight. */
  boolean isEmpty() {
    return waiting.isEmpty() && chunkBytes == 0;
  }

  /** Returns the bytes queued or in flight. */
  int bytes() {
    return waitingBytes + chunkBytes;
  }

  /** Dequeues the next chunk, or nothing while the previous one is in flight. */
  List<Frame> take() {
    List<Frame> chunk = new ArrayList<>();
    if (chunkBytes > 0) {
      return chunk;
    }
    int bytes = 0;
    for (Frame next = waiting.peekFirst(); next != null; next = waiting.peekFirst()) {
      if (bytes > 0 && bytes + next.size() > CHUNK_BYTES) {
        break;
      }
      chunk.add(waiting.removeFirst());
      bytes += next.size();
    }
    waitingBytes -= bytes;
    chunkBytes = bytes;
    if (bytes > 0) {
      activeNanos = System.nanoTime();
    }
    return chunk;
  }

  /** Marks the chunk in flight as consumed. */
  void taken() {
    memory.add(-chunkBytes);
    chunkBytes = 0;
    activeNanos = System.nanoTime();
  }

  /** Drops the queued frames, but not the chunk in flight. */
  void clear() {
    waiting.clear();
    memory.add(-waitingBytes);
    waitingBytes = 0;
  }

  /** Returns how long the current chunk has been in flight. */
  long stalledNanos(long nowNanos) {
    return chunkBytes > 0 ? nowNanos - activeNanos : 0;
  }

  /** Whether the queue has been empty for the given time. */
  boolean isSilent(Duration time, long nowNanos) {
    return isEmpty() && nowNanos - activeNanos >= time.toNanos();
  }

  /** Concatenates a chunk's frames. A single frame's bytes are shared, not copied. */
  static HttpData joined(List<Frame> chunk) {
    if (chunk.size() == 1) {
      return chunk.get(0).data();
    }
    int length = 0;
    for (Frame frame : chunk) {
      length += frame.data().length();
    }
    byte[] all = new byte[length];
    int at = 0;
    for (Frame frame : chunk) {
      byte[] part = frame.data().array();
      System.arraycopy(part, 0, all, at, part.length);
      at += part.length;
    }
    return HttpData.wrap(all);
  }
}
