package io.varve.spring;

import io.varve.client.DeadlineExceededException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.groups.GroupConsumer;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts one consumer, retrying while the cluster is unavailable, and keeps the JVM alive until it
 * ends.
 */
final class ConsumerRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsumerRunner.class);
  private static final long RETRY_SECONDS = 1;

  private final String group;
  private final GroupConsumer.Builder builder;
  private final Runnable check;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable GroupConsumer consumer;

  /**
   * Creates a runner whose consumer starts once {@code check}, which may call the cluster, has
   * passed.
   */
  ConsumerRunner(String group, GroupConsumer.Builder builder, Runnable check) {
    this.group = group;
    this.builder = builder;
    this.check = check;
  }

  /**
   * Throws a non-retryable error of the first attempt, and passes later ones to {@code onFailure}.
   */
  void start(Consumer<String> onFailure) {
    tryStart();
    Thread thread = new Thread(() -> run(onFailure), "varve-keep-alive-" + group);
    // The consumer's threads are daemons, and a worker without a web server has no others.
    thread.setDaemon(false);
    thread.start();
  }

  private void tryStart() {
    try {
      check.run();
    } catch (UnavailableException | OverloadedException | DeadlineExceededException e) {
      LOG.warn("Cannot check the settings of group {}, retrying: {}", group, e.getMessage());
      return;
    }
    synchronized (this) {
      if (closed.getCount() > 0) {
        consumer = builder.start();
      }
    }
  }

  private void run(Consumer<String> onFailure) {
    try {
      while (consumer == null) {
        if (closed.await(RETRY_SECONDS, TimeUnit.SECONDS)) {
          return;
        }
        tryStart();
      }
      consumer.done().get();
    } catch (ExecutionException logged) {
      onFailure.accept(String.valueOf(logged.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      if (closed.getCount() > 0) {
        LOG.error("The consumer of group {} cannot start: {}", group, e.toString());
        onFailure.accept(e.toString());
      }
    }
  }

  String group() {
    return group;
  }

  Set<String> deferredTypes() {
    return consumer == null ? Set.of() : consumer.deferredTypes();
  }

  @Override
  public void close() {
    synchronized (this) {
      closed.countDown();
    }
    if (consumer != null) {
      consumer.close();
    }
  }
}
