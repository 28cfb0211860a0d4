package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * An open-loop load: it starts operations at a fixed rate, whether or not earlier ones have ended.
 * Answers each line of standard input with a line of JSON.
 *
 * <ul>
 *   <li>"rate PER_SECOND" sets the rate, and resets the counts.
 *   <li>"count 0" returns how many operations have started since then, and how many of those have
 *       succeeded.
 *   <li>"capacity MILLISECONDS" returns the result of a closed-loop {@link Run}.
 * </ul>
 */
final class FixedRateDriver {
  static final int KEYS = 8_192;
  private static final int CAPACITY_IN_FLIGHT = 256;
  private static final Duration TICK = Duration.ofMillis(5);

  /** A generator that cannot keep up drops the operations that are this late. */
  private static final double MAX_BACKLOG_SECONDS = 0.25;

  /** Further operations fail at once. Varve's client rejects them sooner; etcd's has no limit. */
  private static final int MAX_PENDING = 32_768;

  private record Phase(long rate, AtomicLong started, AtomicLong succeeded) {
    Phase(long rate) {
      this(rate, new AtomicLong(), new AtomicLong());
    }
  }

  private final Workload workload;
  private final Semaphore pending = new Semaphore(MAX_PENDING);
  private volatile Phase phase = new Phase(0);

  private FixedRateDriver(Workload workload) {
    this.workload = workload;
  }

  /** The workload must ignore slots, since any number of operations may be in flight. */
  static void serve(Workload workload) throws InterruptedException {
    Driver.haltOnUncaughtException();
    FixedRateDriver driver = new FixedRateDriver(workload);
    new Thread(driver::generate, "generator").start();
    Scanner in = new Scanner(System.in, UTF_8);
    while (in.hasNext()) {
      System.out.println(driver.answer(in.next(), in.nextLong()));
    }
  }

  private String answer(String command, long argument) throws InterruptedException {
    return switch (command) {
      case "rate" -> {
        phase = new Phase(argument);
        yield "{}";
      }
      case "count" ->
          "{\"started\":" + phase.started() + ",\"succeeded\":" + phase.succeeded() + "}";
      case "capacity" -> new Run(workload, CAPACITY_IN_FLIGHT).measure(Duration.ofMillis(argument));
      default -> throw new IllegalArgumentException("unknown command: " + command);
    };
  }

  private void generate() {
    double due = 0;
    long before = System.nanoTime();
    while (true) {
      LockSupport.parkNanos(TICK.toNanos());
      long now = System.nanoTime();
      Phase current = phase;
      due += current.rate() * Math.min((now - before) / 1e9, MAX_BACKLOG_SECONDS);
      before = now;
      for (; due >= 1; due--) {
        current.started().incrementAndGet();
        if (pending.tryAcquire()) {
          workload.start(
              0,
              failure -> {
                pending.release();
                current.succeeded().addAndGet(failure == null ? 1 : 0);
              });
        }
      }
    }
  }
}
