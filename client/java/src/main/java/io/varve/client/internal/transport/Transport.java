package io.varve.client.internal.transport;

import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutorGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import io.grpc.stub.MetadataUtils;
import io.varve.client.TlsOptions;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's threads and gRPC channels.
 *
 * <p>One thread is dedicated to append streams, so that bulk reads and slow subscribers never delay
 * an append. A pool of two handles everything else. All are daemon threads.
 */
public final class Transport implements Network {

  private static final Logger LOG = LoggerFactory.getLogger(Transport.class);

  /** Larger than any batch of events a node sends. */
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  /** The HTTP/2 flow-control window per connection. */
  private static final int WINDOW_BYTES = 2 << 20;

  /** A silently lost node is detected after this plus {@link #KEEPALIVE_TIMEOUT}. */
  private static final Duration KEEPALIVE = Duration.ofSeconds(10);

  private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(5);

  private static final int NETWORK_THREADS = 2;

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final EventLoopGroup appendGroup;
  private final TaskThread appendThread;
  private final EventLoopGroup networkGroup;
  private final ChannelCredentials credentials;
  private final List<ClientInterceptor> interceptors;
  private final Set<ManagedChannel> channels;
  private final Duration connectTimeout;

  public Transport(Optional<TlsOptions> tls, Optional<String> token, Duration connectTimeout) {
    this.credentials =
        tls.map(Transport::credentials).orElseGet(InsecureChannelCredentials::create);
    this.interceptors = token.map(Transport::authorization).stream().toList();
    this.connectTimeout = connectTimeout;
    this.channels = ConcurrentHashMap.newKeySet();
    this.appendGroup = group(1, "varve-client-append");
    this.appendThread = new NettyThread(appendGroup.next());
    this.networkGroup = group(NETWORK_THREADS, "varve-client-network");
  }

  /** Uses other credentials on the threads of {@code owner}, and closes with it. */
  public Transport(Transport owner, Optional<TlsOptions> tls, Optional<String> token) {
    this.credentials =
        tls.map(Transport::credentials).orElseGet(InsecureChannelCredentials::create);
    this.interceptors = token.map(Transport::authorization).stream().toList();
    this.connectTimeout = owner.connectTimeout;
    this.channels = owner.channels;
    this.appendGroup = owner.appendGroup;
    this.appendThread = owner.appendThread;
    this.networkGroup = owner.networkGroup;
  }

  private static EventLoopGroup group(int threads, String name) {
    return new MultiThreadIoEventLoopGroup(
        threads, new DefaultThreadFactory(name, true), NioIoHandler.newFactory());
  }

  private static ChannelCredentials credentials(TlsOptions tls) {
    TlsChannelCredentials.Builder builder =
        TlsChannelCredentials.newBuilder()
            .trustManager(ReloadingTrustManager.of(tls.trustedCertificates()));
    tls.certificateChain()
        .ifPresent(chain ->
            builder.keyManager(new ReloadingKeyManager(chain, tls.privateKey().orElseThrow())));
    return builder.build();
  }

  private static ClientInterceptor authorization(String token) {
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + token);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  @Override
  public TaskThread appendThread() {
    return appendThread;
  }

  @Override
  public TaskThread networkThread() {
    return new NettyThread(networkGroup.next());
  }

  @Override
  public TaskThread networkThread(Address address) {
    return new NettyThread(loopOf(address));
  }

  private EventLoop loopOf(Address address) {
    Iterator<EventExecutor> loops = networkGroup.iterator();
    for (int i = Math.floorMod(address.hashCode(), NETWORK_THREADS); i > 0; i--) {
      loops.next();
    }
    return (EventLoop) loops.next();
  }

  /** The default executor for callbacks. */
  public Executor networkExecutor() {
    return networkGroup.next();
  }

  @Override
  public ManagedChannel appendChannel(Address address) {
    return channel(address, appendGroup);
  }

  @Override
  public ManagedChannel networkChannel(Address address) {
    return channel(address, loopOf(address));
  }

  private ManagedChannel channel(Address address, EventLoopGroup group) {
    // Prune terminated channels so that the set does not grow.
    channels.removeIf(ManagedChannel::isTerminated);
    ManagedChannel channel = newChannel(address, group);
    channels.add(channel);
    return channel;
  }

  private ManagedChannel newChannel(Address address, EventLoopGroup group) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(address.host(), address.port(), credentials)
            .intercept(interceptors)
            .eventLoopGroup(group)
            .channelType(NioSocketChannel.class)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) Math.min(connectTimeout.toMillis(), Integer.MAX_VALUE))
            // Run callbacks on the network thread: a thread handoff costs more than they do.
            .directExecutor()
            // The client does its own retries, because it knows which calls are safe to repeat.
            .disableRetry()
            .disableServiceConfigLookUp()
            // Use a fixed window: auto-tuning costs a ping per burst and unbounded memory.
            .flowControlWindow(WINDOW_BYTES)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .keepAliveTime(KEEPALIVE.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    TcpKeepAlive.enable(builder);
    return builder.build();
  }

  @Override
  public Deadline.Ticker clock() {
    return Deadline.getSystemTicker();
  }

  @Override
  public Random random() {
    return ThreadLocalRandom.current();
  }

  @Override
  public Duration connectTimeout() {
    return connectTimeout;
  }

  /** Whether the caller runs on a client thread, which must never block. */
  boolean onOwnThread() {
    return isIn(appendGroup) || isIn(networkGroup);
  }

  /**
   * Checks that the calling thread may block.
   *
   * @throws IllegalStateException on a client thread
   */
  public void requireMayWait() {
    if (onOwnThread()) {
      throw new IllegalStateException(
          "blocking calls are not allowed on the client's own threads; see VarveClient");
    }
  }

  private static boolean isIn(EventExecutorGroup group) {
    for (EventExecutor executor : group) {
      if (executor.inEventLoop()) {
        return true;
      }
    }
    return false;
  }

  /** Shuts down connections and threads, waiting briefly unless called on a client thread. */
  public void close() {
    boolean wait = !onOwnThread();
    channels.forEach(ManagedChannel::shutdownNow);
    if (wait) {
      // Channels need the event loops to finish shutting down.
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
      try {
        for (ManagedChannel channel : channels) {
          var _ = channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    // No quiet period: nothing is submitted any more, and a caller of close() waits for this.
    Future<?> appends = appendGroup.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    Future<?> network = networkGroup.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    if (wait) {
      try {
        if (!appends.await(2, TimeUnit.SECONDS) || !network.await(2, TimeUnit.SECONDS)) {
          LOG.warn("the client's network threads are still busy, perhaps in a caller's code");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
