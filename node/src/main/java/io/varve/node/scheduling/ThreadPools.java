package io.varve.node.scheduling;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates pools of daemon threads for requests. */
public final class ThreadPools {

  private ThreadPools() {}

  /** A pool whose idle threads end. It rejects a task when all are busy and the queue is full. */
  public static ThreadPoolExecutor bounded(String name, int threads, int queued) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            queued == 0 ? new SynchronousQueue<>() : new LinkedBlockingQueue<>(queued),
            factory(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** One thread for the deadlines and retries of requests. */
  public static ScheduledExecutorService timer(String name) {
    return Executors.newSingleThreadScheduledExecutor(factory(name));
  }

  /** Interrupts a pool's threads, and waits up to 10 s for them. */
  public static void close(ExecutorService pool) {
    pool.shutdownNow();
    var _ = Uninterruptibles.awaitTerminationUninterruptibly(pool, Duration.ofSeconds(10));
  }

  private static ThreadFactory factory(String name) {
    return new ThreadFactoryBuilder()
        .setDaemon(true)
        .setNameFormat("varve-" + name + "-%d")
        .build();
  }
}
