package io.varve.node.membership;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** One channel per node address, replaced if it was shut down. Thread-safe. */
public final class ChannelPool implements AutoCloseable {
  private final Function<String, ManagedChannel> connect;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private volatile boolean closed;

  public ChannelPool(Function<String, ManagedChannel> connect) {
    this.connect = connect;
  }

  /** Returns the address's channel. After {@link #close}, calls on it fail. */
  public ManagedChannel to(String address) {
    ManagedChannel channel =
        channels.compute(
            address, (to, open) -> open == null || open.isShutdown() ? connect.apply(to) : open);
    if (closed) {
      channel.shutdownNow();
    } else if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // gRPC's backoff grows to minutes, and callers already pause between attempts.
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /** Shuts down the channels to all other addresses. */
  void retain(Set<String> addresses) {
    channels.forEach((address, channel) -> {
      if (!addresses.contains(address) && channels.remove(address, channel)) {
        channel.shutdown();
      }
    });
  }

  @Override
  public void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : channels.values()) {
        channel.awaitTermination(5, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
