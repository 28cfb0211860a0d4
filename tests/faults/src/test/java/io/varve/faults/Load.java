package io.varve.faults;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Writers that run until stopped. Each appends one to three events at a time to its own sources,
 * with an expected version. A conflict therefore means that an append was duplicated or lost.
 *
 * <p>The writers throttle while the test is not waiting for them, because the final check reads the
 * whole log into memory.
 */
final class Load implements AutoCloseable {
  private static final Duration SETTLE_LIMIT = TestScale.TIMEOUT;
  private static final int SOURCES_EACH = 5;

  /** Writers throttle this many appends after the last {@link #awaitMore}. */
  private static final long AT_FULL_SPEED = 1_000;

  private static final Duration PAUSE = Duration.ofMillis(250);

  private final Caller caller;
  private final ExecutorService threads;
  private final List<Future<?>> running = new ArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final int maxPayloadBytes;
  private volatile long awaited;
  private volatile boolean stopped;

  /**
   * Starts at once.
   *
   * @param maxPayloadBytes the size of the largest payload
   * @param random decides sizes and sources
   */
  Load(Caller caller, int writers, int maxPayloadBytes, SplittableRandom random) {
    this.caller = caller;
    this.maxPayloadBytes = maxPayloadBytes;
    this.threads = Executors.newFixedThreadPool(writers);
    // An earlier load in the same history has used other sources and event ids.
    String prefix = "load" + caller.history().operations().size() + ".";
    for (int writer = 0; writer < writers; writer++) {
      String name = prefix + writer;
      SplittableRandom own = random.split();
      running.add(threads.submit(() -> write(name, own)));
    }
  }

  /** Acknowledged appends so far. */
  long acknowledged() {
    return acknowledged.get();
  }

  /** Waits for that many more acknowledged appends; fails if a writer has failed. */
  void awaitMore(long more, Duration limit) {
    long target = acknowledged() + more;
    Eventually.holds(
        more + " more acknowledged appends",
        limit,
        () -> {
          running.stream().filter(Future::isDone).forEach(Load::rethrow);
          return acknowledged() >= target;
        },
        () -> acknowledged() + " of " + target);
    awaited = target;
  }

  /** Stops the writers, and waits for the outcomes of their appends in flight. */
  void stop() throws Exception {
    stopped = true;
    for (Future<?> future : running) {
      future.get(SETTLE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void close() {
    stopped = true;
    threads.shutdownNow();
  }

  private static void rethrow(Future<?> ended) {
    try {
      ended.get();
    } catch (Exception e) {
      throw new AssertionError("a writer failed", e);
    }
  }

  private void write(String name, SplittableRandom random) {
    long[] versions = new long[SOURCES_EACH];
    long knownPosition = 0;
    for (int number = 0; !stopped; number++) {
      int of = random.nextInt(SOURCES_EACH);
      String source = name + "-" + of;
      int events = 1 + random.nextInt(3);
      Append.Builder append =
          Append.newBuilder()
              .addConditions(
                  Condition.newBuilder()
                      .setExpectedVersion(
                          ExpectedVersion.newBuilder().setSource(source).setExactly(versions[of])))
              .setAppendId(Caller.appendId(knownPosition));
      for (int i = 0; i < events; i++) {
        append.addEvents(
            Caller.event(name + "#" + number + "/" + i, source, random.nextInt(maxPayloadBytes)));
      }
      Attempt attempt = caller.settle(append.build(), SETTLE_LIMIT);
      if (!(attempt instanceof Attempt.Committed committed)) {
        throw new AssertionError(name + "#" + number + " on its own source: " + attempt);
      }
      versions[of] = committed.appended().getVersions(0).getVersion();
      knownPosition = committed.appended().getLastPosition();
      if (acknowledged.incrementAndGet() > awaited + AT_FULL_SPEED) {
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }
}
