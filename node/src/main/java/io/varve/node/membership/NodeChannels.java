package io.varve.node.membership;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.varve.node.config.HostAndPort;
import io.varve.node.security.NodeTls;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** How a node connects to the gRPC API of another. */
public final class NodeChannels {

  /** A machine that is there accepts a connection at once; the kernel would try for two minutes. */
  private static final int CONNECT_MILLIS = 2_000;

  /** The least that gRPC allows. */
  private static final int KEEPALIVE_SECONDS = 10;

  private static final int KEEPALIVE_TIMEOUT_SECONDS = 5;

  private NodeChannels() {}

  /**
   * A connection, still to be built.
   *
   * @param address HOST:PORT
   * @throws IllegalArgumentException if it is not
   */
  public static NettyChannelBuilder to(String address, Optional<NodeTls> tls) {
    HostAndPort target = HostAndPort.parse(address);
    ChannelCredentials credentials =
        tls.map(
                node ->
                    TlsChannelCredentials.newBuilder()
                        .keyManager(node.own())
                        .trustManager(node.nodes())
                        .build())
            .orElseGet(InsecureChannelCredentials::create);
    return NettyChannelBuilder.forAddress(target.host(), target.port(), credentials)
        // A call that gRPC retries by itself is a call whose fate we no longer know.
        .disableRetry()
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        // A node that vanished without a word must not hold callers until their deadlines.
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Builds a connection that begins anew when it is refused: only a new one shows a renewed
   * certificate.
   */
  public static ManagedChannel open(NettyChannelBuilder builder) {
    AnewWhenRefused anew = new AnewWhenRefused();
    ManagedChannel channel = builder.intercept(anew).build();
    anew.reconnect = channel::enterIdle;
    return channel;
  }

  /** Whether another node has refused this one's certificate or token. */
  static boolean isRefusal(Status status) {
    return status.getCode() == Status.Code.UNAUTHENTICATED
        || status.getCode() == Status.Code.PERMISSION_DENIED;
  }

  private static final class AnewWhenRefused implements ClientInterceptor {
    private volatile Runnable reconnect = () -> {};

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
                  if (isRefusal(status)) {
                    reconnect.run();
                  }
                  super.onClose(status, trailers);
                }
              },
              headers);
        }
      };
    }
  }
}
