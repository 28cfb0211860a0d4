package io.varve.readmodels;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Appends in the background, and now and then erases a source. */
final class Traffic implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final int ROUNDS_PER_ERASURE = 25;

  private final ShopLog log;
  private final Lock lock = new ReentrantLock(/* fair= */ true);
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> rounds;
  private int round;

  Traffic(ShopLog log) {
    this.log = log;
    rounds = thread.scheduleWithFixedDelay(this::write, 0, PAUSE.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void write() {
    lock.lock();
    try {
      if (++round % ROUNDS_PER_ERASURE == 0) {
        log.eraseSource();
      }
      log.appendAtRandom(2);
    } finally {
      lock.unlock();
    }
  }

  /** Runs an action that uses the log or its oracle, which knows only the state at the head. */
  <T> T paused(Supplier<T> action) {
    if (rounds.isDone()) {
      Futures.getUnchecked(rounds);
    }
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    MoreExecutors.shutdownAndAwaitTermination(thread, Eventually.TIMEOUT);
  }
}
