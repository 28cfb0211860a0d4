package io.varve.client.internal.transport;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link TaskThread} on a Netty event loop, which also does network I/O. */
record NettyThread(EventLoop loop) implements TaskThread {

  private static final Logger LOG = LoggerFactory.getLogger(NettyThread.class);

  @Override
  public boolean execute(Runnable task) {
    try {
      loop.execute(guarded(task));
      return true;
    } catch (RejectedExecutionException closed) {
      return false;
    }
  }

  @Override
  public @Nullable Timer schedule(Runnable task, long nanos) {
    try {
      ScheduledFuture<?> scheduled =
          loop.schedule(guarded(task), Math.max(0, nanos), TimeUnit.NANOSECONDS);
      return () -> scheduled.cancel(false);
    } catch (RejectedExecutionException closed) {
      return null;
    }
  }

  @Override
  public boolean isCurrent() {
    return loop.inEventLoop();
  }

  /** Logs unexpected exceptions, which the event loop would swallow. */
  private Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | AssertionError fault) {
        if (fault instanceof RejectedExecutionException && loop.isShuttingDown()) {
          return; // The client was closed during the task, and its other threads have stopped.
        }
        LOG.error("unexpected error on a client thread", fault);
        throw fault;
      }
    };
  }
}
