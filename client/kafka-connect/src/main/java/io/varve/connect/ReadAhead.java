package io.varve.connect;

import io.varve.client.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;

/** The queue from a task's readers to its poll, bounded in bytes. Thread-safe. */
final class ReadAhead {
  /** Allows for an event's labels and objects. */
  private static final int ENTRY_BYTES = 512;

  /**
   * A log's progress.
   *
   * @param event the event at the offset; null if the filter has skipped everything up to there
   */
  record Entry(LogOffset offset, @Nullable Event event) {}

  private final long maxBytes;
  private Deque<Entry> entries = new ArrayDeque<>();
  private long bytes;
  private @Nullable RuntimeException failure;

  ReadAhead(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Blocks while the queue is full, and for ever after a failure. */
  synchronized void add(LogOffset offset, @Nullable Event event) throws InterruptedException {
    while (bytes >= maxBytes || failure != null) {
      wait();
    }
    if (entries.isEmpty()) {
      notifyAll();
    }
    entries.add(new Entry(offset, event));
    bytes += ENTRY_BYTES + (event == null ? 0 : event.data().size() + event.metadata().size());
  }

  /** Makes {@link #takeAll} fail, after it has returned the earlier entries. */
  synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure = cause instanceof ConnectException known ? known : new ConnectException(cause);
      notifyAll();
    }
  }

  /** Removes all entries, waiting up to the timeout for the first. */
  synchronized Deque<Entry> takeAll(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (entries.isEmpty() && failure == null && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    if (entries.isEmpty() && failure != null) {
      throw failure;
    }
    Deque<Entry> taken = entries;
    entries = new ArrayDeque<>();
    bytes = 0;
    notifyAll();
    return taken;
  }
}
