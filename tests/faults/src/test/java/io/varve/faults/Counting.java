package io.varve.faults;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.testing.processes.Attempt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writers that increment a shared counter with an expected version. After a conflict, a writer
 * retries with the version that the conflict reported. They run until {@link #finish}, so that
 * every fault happens under load.
 */
final class Counting implements AutoCloseable {
  private static final Duration SETTLE_LIMIT = TestScale.TIMEOUT;

  private final Caller caller;
  private final String source;
  private final int writers;
  private final int minPerWriter;
  private final ExecutorService threads;
  private final List<Future<?>> running = new ArrayList<>();
  private final AtomicLong successes = new AtomicLong();
  private final AtomicLong conflicts = new AtomicLong();
  private volatile boolean stopping;

  Counting(Caller caller, String source, int writers, int minPerWriter) {
    this.caller = caller;
    this.source = source;
    this.writers = writers;
    this.minPerWriter = minPerWriter;
    this.threads = Executors.newFixedThreadPool(writers);
  }

  void start() {
    for (int writer = 0; writer < writers; writer++) {
      int number = writer;
      running.add(threads.submit(() -> write(number)));
    }
  }

  /** Acknowledged increments so far. */
  long successes() {
    return successes.get();
  }

  /** Conflicts so far. */
  long conflicts() {
    return conflicts.get();
  }

  /** Returns whether any writer is still running. */
  boolean running() {
    return running.stream().anyMatch(future -> !future.isDone());
  }

  /** Waits until all writers have made their increments; fails if one of them failed. */
  void finish(Duration limit) throws Exception {
    stopping = true;
    long deadline = System.nanoTime() + limit.toNanos();
    for (Future<?> future : running) {
      future.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void close() {
    stopping = true;
    threads.shutdownNow();
  }

  private void write(int writer) {
    GetSourceResponse read = caller.readSource(source, SETTLE_LIMIT);
    long version = read.getVersion();
    long knownPosition = read.getHead();
    int tries = 0;
    for (int done = 0; done < minPerWriter || !stopping; ) {
      String name = "w" + writer + "-" + tries++;
      Append append = Caller.increment(name, source, version, knownPosition);
      Attempt attempt = caller.settle(append, SETTLE_LIMIT);
      if (attempt instanceof Attempt.Committed committed) {
        done++;
        successes.incrementAndGet();
        version = committed.appended().getVersions(0).getVersion();
        knownPosition = committed.appended().getLastPosition();
      } else if (attempt instanceof Attempt.Conflicted conflicted) {
        conflicts.incrementAndGet();
        version = conflicted.conflict().getFailed(0).getFoundVersion();
        knownPosition =
            Math.max(knownPosition, conflicted.conflict().getFailed(0).getNewest().getPosition());
      } else {
        throw new AssertionError(name + " was refused: " + attempt);
      }
    }
  }
}
