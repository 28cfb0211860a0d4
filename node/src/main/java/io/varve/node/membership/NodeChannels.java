package io.varve.node.membership;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.varve.config.HostAndPort;
import io.varve.node.security.NodeTls;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Creates gRPC channels between nodes. */
public final class NodeChannels {

  /** A live host accepts a connection immediately; the kernel would retry for two minutes. */
  private static final int CONNECT_MILLIS = 2_000;

  /** The minimum that gRPC allows. */
  private static final int KEEPALIVE_SECONDS = 10;

  private static final int KEEPALIVE_TIMEOUT_SECONDS = 5;

  /** Prefers the heap, and pools direct buffers for the socket in chunks of only 256 KiB. */
  private static final PooledByteBufAllocator HEAP_BUFFERS =
      new PooledByteBufAllocator(false, 1, 1, 8 << 10, 5, 0, 0, false);

  private NodeChannels() {}

  /**
   * Returns a channel builder.
   *
   * @param address HOST:PORT
   * @throws IllegalArgumentException if the address is malformed
   */
  public static NettyChannelBuilder to(String address, Optional<NodeTls> tls) {
    HostAndPort target = HostAndPort.parse(address);
    ChannelCredentials credentials =
        tls.map(node ->
                TlsChannelCredentials.newBuilder()
                    .keyManager(node.own())
                    .trustManager(node.nodes())
                    .build())
            .orElseGet(InsecureChannelCredentials::create);
    return NettyChannelBuilder.forAddress(target.host(), target.port(), credentials)
        // Automatic retries would hide a call's outcome.
        .disableRetry()
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        // Detect a vanished node before callers reach their deadlines.
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Like {@link #to}, for large requests. They are serialized on the heap, since incoming messages
   * may be using most of the direct memory.
   */
  public static NettyChannelBuilder forLargeRequests(String address, Optional<NodeTls> tls) {
    return to(address, tls).withOption(ChannelOption.ALLOCATOR, HEAP_BUFFERS);
  }

  /**
   * Builds a channel that reconnects when its credentials are rejected, since only a new connection
   * presents a renewed certificate. It shuts down if an uncaught error, such as a lack of memory,
   * breaks it: its owner must then replace it.
   */
  public static ManagedChannel open(NettyChannelBuilder builder) {
    Recovery interceptor = new Recovery();
    ManagedChannel channel = builder.intercept(interceptor).build();
    interceptor.onClose = status -> recover(channel, status);
    return channel;
  }

  private static void recover(ManagedChannel channel, Status status) {
    if (isRefusal(status)) {
      channel.enterIdle();
    } else if (status.getCode() == Status.Code.INTERNAL
        && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.shutdown();
    }
  }

  /** Whether another node has refused this one's certificate or token. */
  static boolean isRefusal(Status status) {
    return status.getCode() == Status.Code.UNAUTHENTICATED
        || status.getCode() == Status.Code.PERMISSION_DENIED;
  }

  private static final class Recovery implements ClientInterceptor {
    private volatile Consumer<Status> onClose = status -> {};

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  onClose.accept(status);
                  super.onClose(status, trailers);
                }
              },
              headers);
        }
      };
    }
  }
}
