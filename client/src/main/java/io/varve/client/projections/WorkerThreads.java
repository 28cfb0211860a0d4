package io.varve.client.projections;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.slf4j.LoggerFactory;

/** The daemon threads of a runner. Thread-safe. */
final class WorkerThreads {
  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
  static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(5);

  private final Set<Thread> threads = new CopyOnWriteArraySet<>();
  private final Clock clock;

  WorkerThreads(Clock clock) {
    this.clock = clock;
  }

  void start(String name, Runnable task) {
    Thread thread =
        clock.newThread(
            name,
            () -> {
              try {
                task.run();
              } finally {
                threads.remove(Thread.currentThread());
              }
            });
    threads.add(thread);
    thread.start();
  }

  /** Keeps {@link #join} from waiting for a thread that is stuck. */
  void abandon(Thread thread) {
    threads.remove(thread);
  }

  boolean isCurrent() {
    return threads.contains(Thread.currentThread());
  }

  /** Waits for threads that were asked to stop, and interrupts those that take too long. */
  void join() {
    long until = clock.nanoTime() + CLOSE_TIMEOUT.toNanos();
    try {
      for (Thread thread : threads) {
        if (!clock.join(thread, until - clock.nanoTime())) {
          LoggerFactory.getLogger(WorkerThreads.class)
              .warn("{} did not stop in time; interrupting it", thread.getName());
          thread.interrupt();
          clock.join(thread, INTERRUPT_TIMEOUT.toNanos());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
