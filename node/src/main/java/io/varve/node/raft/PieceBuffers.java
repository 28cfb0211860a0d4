package io.varve.node.raft;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The few arrays that all pieces of snapshots share on their way to one follower.
 *
 * <p>Ratis sets a timer for each piece, which keeps the piece until its timeout even if it was
 * answered at once. With an array of its own for each, a leader would need heap for all that it can
 * send in that time. For the sender's thread only.
 */
final class PieceBuffers {
  /** Ratis sends no further piece while so many are unanswered. */
  static final int UNANSWERED = 2 * PacedRequests.WINDOW;

  /** One more is being filled, and one is to spare. */
  static final int COUNT = UNANSWERED + 2;

  private final int pieceBytes;

  /** Weak, so that they go with the last timer. */
  private final List<WeakReference<byte[]>> arrays =
      new ArrayList<>(Collections.nCopies(COUNT, new WeakReference<>(null)));

  private int next;

  /**
   * @param pieceBytes the size of the largest piece
   */
  PieceBuffers(int pieceBytes) {
    this.pieceBytes = pieceBytes;
  }

  /** A copy of a piece, which is overwritten {@link #COUNT} pieces later. */
  ByteString copy(ByteString piece) {
    byte[] array = arrays.get(next).get();
    if (array == null) {
      array = new byte[pieceBytes];
      arrays.set(next, new WeakReference<>(array));
    }
    next = (next + 1) % COUNT;
    piece.copyTo(array, 0);
    return UnsafeByteOperations.unsafeWrap(array, 0, piece.size());
  }
}
