package io.varve.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Uploads the chunks that a target lacks, several in parallel. For use by one thread. Closing waits
 * for uploads in flight.
 */
final class ChunkWriter implements AutoCloseable {

  /** Background upload threads. When all are busy, the caller's thread uploads. */
  private static final int THREADS = 3;

  private static final long CLEAN_UP_SECONDS = 10;

  private final BackupTarget target;
  private final HeldChunks held;
  private final Consumer<String> onUpload;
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

  /**
   * @param onUpload called with a file's name before it is uploaded, on any thread
   */
  ChunkWriter(BackupTarget target, Consumer<String> onUpload) throws IOException {
    this.onUpload = onUpload;
    this.target = target;
    this.held = new HeldChunks(target);
  }

  /** Whether the target has every chunk of the file. */
  boolean holds(BackupFile file) {
    return held.hasAllOf(file);
  }

  /** Returns the number of bytes uploaded. */
  long written() {
    return written.get();
  }

  /**
   * Uploads a chunk unless the target has it.
   *
   * @return the chunk's name, once it is durable
   */
  Future<String> write(byte[] chunk) {
    Callable<String> work =
        () -> {
          String sha256 = Chunks.sha256(chunk);
          if (held.add(sha256, chunk.length) || !isIntact(sha256)) {
            String name = Backups.CHUNKS + "/" + sha256;
            onUpload.accept(name);
            target.write(name, chunk);
            written.addAndGet(chunk.length);
          }
          return sha256;
        };
    FutureTask<String> task = new FutureTask<>(work);
    threads.execute(task);
    return task;
  }

  /**
   * A chunk that the latest backup does not reference may be damaged unnoticed, or need a lost key.
   * Reads one at a time, to bound memory.
   */
  private synchronized boolean isIntact(String sha256) throws IOException {
    try {
      return Chunks.sha256(target.read(Backups.CHUNKS + "/" + sha256)).equals(sha256);
    } catch (BrokenBackupException | NoSuchFileException e) {
      return false;
    }
  }

  static String await(Future<String> chunk) throws IOException, InterruptedException {
    try {
      return chunk.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IOException(e.getCause());
    }
  }

  /** Interrupts uploads still running after a failure, and waits briefly for them to clean up. */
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
