package io.varve.client.internal.projections.partitions;

import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle of a {@link ProjectionRunner} or {@link LogsRunner}: its worker threads, gauges,
 * shutdown and outcome. Thread-safe.
 */
public final class Supervisor {
  public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
  public static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(5);

  public interface Loop {
    void run() throws InterruptedException;
  }

  public final Clock clock;
  public final Counters counters = new Counters(Optional.empty());
  final RecentFailures recentFailures;
  final UnusedConnection unusedConnection = new UnusedConnection();
  public final CompletableFuture<Void> done = new CompletableFuture<>();

  private final Set<Thread> threads = new CopyOnWriteArraySet<>();

  // Guarded by this.
  private Optional<Gauges> gauges = Optional.empty();
  private boolean signalled;
  private boolean stopping;

  public Supervisor(Clock clock) {
    this.clock = clock;
    this.recentFailures = new RecentFailures(clock);
  }

  public void start(String name, Runnable task) {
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

  /** Runs a loop on this thread. Ignores its failure during shutdown, which may have caused it. */
  public void run(Loop loop, Consumer<Throwable> onFailure) {
    try {
      loop.run();
    } catch (Throwable e) {
      if (!isStopping()) {
        onFailure.accept(e);
      }
    }
  }

  /** Keeps {@link #join} from waiting for a thread that is stuck. */
  public void abandon(Thread thread) {
    threads.remove(thread);
  }

  public boolean isWorkerThread() {
    return threads.contains(Thread.currentThread());
  }

  /** Sleeps until the time elapses or {@link #signal} is called; returns false once stopping. */
  public synchronized boolean pause(Duration time) throws InterruptedException {
    clock.await(this, time.toNanos(), () -> signalled || stopping);
    signalled = false;
    return !stopping;
  }

  public synchronized void signal() {
    signalled = true;
    notifyAll();
  }

  /** Returns false, and does nothing, if the runner has gauges already or is stopping. */
  public synchronized boolean registerGauges(Gauges names, Supplier<ProjectionMetrics> metrics) {
    if (gauges.isPresent() || stopping) {
      return false;
    }
    gauges = Optional.of(names);
    names.register(metrics);
    return true;
  }

  public synchronized void unregisterGauges() {
    gauges.ifPresent(Gauges::unregister);
    gauges = Optional.empty();
  }

  /** Begins the shutdown; returns false if it had begun already. */
  public synchronized boolean stop() {
    boolean first = !stopping;
    stopping = true;
    notifyAll();
    return first;
  }

  public synchronized boolean isStopping() {
    return stopping;
  }

  /** Waits for threads that were asked to stop, and interrupts those that take too long. */
  public void join() {
    long until = clock.nanoTime() + CLOSE_TIMEOUT.toNanos();
    try {
      for (Thread thread : threads) {
        if (!clock.join(thread, until - clock.nanoTime())) {
          LoggerFactory.getLogger(Supervisor.class)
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
