package io.varve.client.projections;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** The daemon threads of a runner. Thread-safe. */
final class WorkerThreads {
  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
  static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(5);

  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();

  void start(String name, Runnable task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } finally {
                threads.remove(Thread.currentThread());
              }
            },
            name);
    thread.setDaemon(true);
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
    long until = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    try {
      for (Thread thread : List.copyOf(threads)) {
        TimeUnit.NANOSECONDS.timedJoin(thread, until - System.nanoTime());
        if (thread.isAlive()) {
          LoggerFactory.getLogger(WorkerThreads.class)
              .warn("{} did not stop in time; interrupting it", thread.getName());
          thread.interrupt();
          thread.join(INTERRUPT_TIMEOUT.toMillis());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
