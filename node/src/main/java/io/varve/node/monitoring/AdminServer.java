package io.varve.node.monitoring;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.group.ChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.group.DefaultChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObjectAggregator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.ssl.OptionalSslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.GlobalEventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import io.varve.config.HostAndPort;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.security.NodeTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/**
 * The admin port: {@code /live}, {@code /ready} and {@code /metrics} over HTTP.
 *
 * <p>One non-blocking thread serves all connections, so slow clients cannot delay a probe; another
 * renders metrics. A connection carries one request and has a time limit. The server uses only the
 * request line, changes nothing and exposes no secrets. With TLS, metrics require the same
 * certificates as the API; probes need none and also work in plaintext.
 */
public final class AdminServer implements AutoCloseable {

  private static final int MAX_REQUEST_LINE_BYTES = 2_048;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_BODY_BYTES = 1_024;

  /** The queue limit for metrics requests. */
  private static final int WAITING_SCRAPES = 8;

  private final EventLoopGroup group;
  private final Channel listener;
  private final ChannelGroup connections;
  private final ThreadPoolExecutor renderer;

  private AdminServer(
      EventLoopGroup group,
      Channel listener,
      ChannelGroup connections,
      ThreadPoolExecutor renderer) {
    this.group = group;
    this.listener = listener;
    this.connections = connections;
    this.renderer = renderer;
  }

  /**
   * Starts serving.
   *
   * @param listen the bind address; the host may be a wildcard, the port 0
   * @param health the source for {@code /live} and {@code /ready}
   * @param metrics renders the metrics; may be slow
   * @throws UncheckedIOException if the address cannot be bound
   */
  public static AdminServer start(
      HostAndPort listen,
      AdminOptions options,
      Optional<NodeTls> tls,
      NodeHealth health,
      Supplier<String> metrics) {
    Optional<SslContext> encryption = tls.map(AdminServer::encryption);
    EventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("varve-admin", true), NioIoHandler.newFactory());
    ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    ThreadPoolExecutor renderer = ThreadPools.bounded("admin-metrics", 1, WAITING_SCRAPES);
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, options.maxConnections())
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel connection) {
                    if (connections.size() >= options.maxConnections()) {
                      drop(connection);
                      return;
                    }
                    connections.add(connection);
                    ScheduledFuture<?> timeout =
                        connection
                            .eventLoop()
                            .schedule(
                                () -> drop(connection),
                                options.requestTimeout().toMillis(),
                                TimeUnit.MILLISECONDS);
                    var _ = connection.closeFuture().addListener(closed -> timeout.cancel(false));
                    encryption.ifPresent(
                        context -> connection.pipeline().addLast(new OptionalSslHandler(context)));
                    connection
                        .pipeline()
                        .addLast(
                            new HttpServerCodec(
                                MAX_REQUEST_LINE_BYTES, MAX_HEADER_BYTES, MAX_BODY_BYTES),
                            new HttpObjectAggregator(MAX_BODY_BYTES, true),
                            new AdminHandler(tls, health, metrics, renderer));
                  }
                });
    try {
      Channel listener =
          bootstrap
              .bind(new InetSocketAddress(listen.host(), listen.port()))
              .syncUninterruptibly()
              .channel();
      return new AdminServer(group, listener, connections, renderer);
    } catch (Exception e) {
      // Netty rethrows the bind's checked exception undeclared.
      stop(group, renderer);
      throw new UncheckedIOException(
          "the admin port cannot listen on " + listen.text() + ": " + e.getMessage(),
          e instanceof IOException io ? io : new IOException(e));
    }
  }

  private static SslContext encryption(NodeTls tls) {
    try {
      return tls.server().build();
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Stops listening and drops every connection. */
  @Override
  public void close() {
    var _ = listener.close().syncUninterruptibly();
    connections.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    stop(group, renderer);
  }

  private static void drop(Channel connection) {
    var _ = connection.close();
  }

  private static void stop(EventLoopGroup group, ThreadPoolExecutor renderer) {
    renderer.shutdownNow();
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
