package io.varve.http;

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
import io.varve.tls.ServerTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/**
 * The admin port: health checks and {@code /metrics} over HTTP.
 *
 * <p>One non-blocking thread serves all connections, so slow clients cannot delay a probe; another
 * renders metrics. A connection carries one request and has a time limit. The server changes
 * nothing and exposes no secrets. With TLS, metrics require the same certificates as the nodes'
 * API; probes need none and also work in plaintext.
 */
public final class AdminServer implements AutoCloseable {

  private static final int MAX_REQUEST_LINE_BYTES = 2_048;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_BODY_BYTES = 1_024;

  /** The queue limit for metrics requests. */
  private static final int WAITING_SCRAPES = 8;

  private final HostAndPort address;
  private final EventLoopGroup group;
  private final Channel listener;
  private final ChannelGroup connections;
  private final ThreadPoolExecutor renderer;

  private AdminServer(
      String host,
      EventLoopGroup group,
      Channel listener,
      ChannelGroup connections,
      ThreadPoolExecutor renderer) {
    this.address = new HostAndPort(host, ((InetSocketAddress) listener.localAddress()).getPort());
    this.group = group;
    this.listener = listener;
    this.connections = connections;
    this.renderer = renderer;
  }

  /**
   * Starts serving.
   *
   * @param listen the bind address; the host may be a wildcard, the port 0
   * @param checks the health checks by path; must not block
   * @param metrics renders the metrics; may be slow
   * @throws UncheckedIOException if the address cannot be bound
   */
  public static AdminServer start(
      HostAndPort listen,
      AdminOptions options,
      Optional<ServerTls> tls,
      Map<String, Supplier<HealthReport>> checks,
      Supplier<String> metrics) {
    Optional<SslContext> encryption = tls.map(AdminServer::encryption);
    Optional<AllowedHosts> hosts = tls.isPresent() ? Optional.empty() : hosts(listen, options);
    EventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("varve-admin", true), NioIoHandler.newFactory());
    ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    ThreadPoolExecutor renderer =
        new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_SCRAPES),
            new DefaultThreadFactory("varve-admin-metrics", true));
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
                            new AdminHandler(tls, hosts, checks, metrics, renderer));
                  }
                });
    try {
      Channel listener =
          bootstrap
              .bind(new InetSocketAddress(listen.host(), listen.port()))
              .syncUninterruptibly()
              .channel();
      return new AdminServer(listen.host(), group, listener, connections, renderer);
    } catch (Exception e) {
      // Netty rethrows the bind's checked exception undeclared.
      stop(group, renderer);
      throw new UncheckedIOException(
          "the admin port cannot listen on " + listen.text() + ": " + e.getMessage(),
          e instanceof IOException io ? io : new IOException(e));
    }
  }

  /** A port on the network is open by choice, and monitoring systems use any of its names. */
  private static Optional<AllowedHosts> hosts(HostAndPort listen, AdminOptions options) {
    if (options.allowedHosts().isPresent() || !listen.isLoopback()) {
      return options.allowedHosts();
    }
    return Optional.of(
        listen.host().contains(":") ? AllowedHosts.LOCAL : new AllowedHosts(Set.of(listen.host())));
  }

  private static SslContext encryption(ServerTls tls) {
    try {
      return tls.context().build();
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the address with the bound port. */
  public HostAndPort address() {
    return address;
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
