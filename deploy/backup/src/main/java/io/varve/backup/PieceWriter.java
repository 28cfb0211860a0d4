package io.varve.backup;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes pieces that a target does not hold, a few at a time. For one caller; closing it waits for
 * what is under way.
 */
final class PieceWriter implements AutoCloseable {

  /** How many are written beside the caller; when all are busy, it writes one itself. */
  private static final int THREADS = 3;

  private static final long CLEAN_UP_SECONDS = 10;

  private final BackupTarget target;
  private final HeldPieces held;
  private final AtomicLong written = new AtomicLong();
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          0,
          THREADS,
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> {
            Thread thread = new Thread(task, "varve-backup-pieces");
            thread.setDaemon(true);
            return thread;
          },
          new ThreadPoolExecutor.CallerRunsPolicy());

  PieceWriter(BackupTarget target) throws IOException {
    this.target = target;
    this.held = new HeldPieces(target);
  }

  /** Whether the target holds every piece of a file. */
  boolean holds(BackupFile file) {
    return held.hasAllOf(file);
  }

  /** How many bytes the target did not hold. */
  long written() {
    return written.get();
  }

  /**
   * Writes a piece, unless the target holds it.
   *
   * @return its name, once it is durable
   */
  Future<String> write(byte[] piece) {
    Callable<String> work =
        () -> {
          String sha256 = Pieces.sha256(piece);
          if (held.add(sha256, piece.length)) {
            target.write(Backups.PIECES + "/" + sha256, piece);
            written.addAndGet(piece.length);
          }
          return sha256;
        };
    FutureTask<String> task = new FutureTask<>(work);
    threads.execute(task);
    return task;
  }

  /** Waits for a piece. */
  static String await(Future<String> piece) throws IOException, InterruptedException {
    try {
      return piece.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IOException(e.getCause());
    }
  }

  /** After a failure nothing more is begun, and what was is given a moment to clean up. */
  @Override
  public void close() {
    threads.shutdownNow();
    try {
      threads.awaitTermination(CLEAN_UP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
