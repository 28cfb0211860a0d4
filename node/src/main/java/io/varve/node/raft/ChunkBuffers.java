package io.varve.node.raft;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A ring of buffers for the snapshot chunks sent to one follower.
 *
 * <p>Ratis's timeout task retains each chunk until it fires, even after a reply. With one array per
 * chunk, the leader would need heap for all that it sends within one timeout. Confined to the
 * appender's thread.
 */
final class ChunkBuffers {
  /** Ratis's limit on outstanding chunks. */
  static final int UNANSWERED = 2 * PacedRequests.WINDOW;

  /** The outstanding chunks, one being filled, and one spare. */
  static final int COUNT = UNANSWERED + 2;

  private final int chunkBytes;

  /** Weak, so that the arrays are collected after the last timeout task. */
  private final List<WeakReference<byte[]>> arrays =
      new ArrayList<>(Collections.nCopies(COUNT, new WeakReference<>(null)));

  private int next;

  /**
   * @param chunkBytes the maximum chunk size
   */
  ChunkBuffers(int chunkBytes) {
    this.chunkBytes = chunkBytes;
  }

  /** Copies a chunk into a buffer that is overwritten {@link #COUNT} chunks later. */
  ByteString copy(ByteString chunk) {
    byte[] array = arrays.get(next).get();
    if (array == null) {
      array = new byte[chunkBytes];
      arrays.set(next, new WeakReference<>(array));
    }
    next = (next + 1) % COUNT;
    chunk.copyTo(array, 0);
    return UnsafeByteOperations.unsafeWrap(array, 0, chunk.size());
  }
}
