package io.varve.node.api;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.varve.node.membership.Administration;
import io.varve.node.metrics.Metrics;
import io.varve.node.read.LogReads;
import io.varve.node.routing.AppendRouter;
import io.varve.proto.v1.NodeReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * The one gRPC server of a node: the log, groups, schemas, the cluster, its peers' calls, health
 * and reflection.
 */
public final class ApiServer implements AutoCloseable {

  private static final int MAX_WAITING_BLOCKING_CALLS = 256;

  /** How long a connection may take to begin to speak. */
  private static final long HANDSHAKE_SECONDS = 10;

  private final Server server;
  private final ExecutorService blocking;
  private final ForwardedConsumers consumers;
  private final ApiOptions options;
  private final Optional<Admission> admission;

  private ApiServer(
      Server server,
      ExecutorService blocking,
      ForwardedConsumers consumers,
      ApiOptions options,
      Optional<Admission> admission) {
    this.consumers = consumers;
    this.admission = admission;
    this.server = server;
    this.blocking = blocking;
    this.options = options;
  }

  /**
   * Starts serving.
   *
   * @param listen where; port 0 = any free one
   * @param cluster tells about the cluster, and changes it
   * @param addresses how clients are told where the members are
   * @param self how this node is itself, for its operators; cheap
   * @param peerServices what peers call; may block a bounded time
   * @param health the health service
   * @param admission closed with the server; empty = it speaks in the clear, with everybody
   * @param metrics where calls are counted
   * @throws UncheckedIOException if the address cannot be bound
   */
  public static ApiServer start(
      InetSocketAddress listen,
      LogGates gates,
      Changes changes,
      AppendRouter router,
      LogReads reads,
      Administration cluster,
      ClientAddresses addresses,
      Supplier<NodeReport> self,
      List<BindableService> peerServices,
      BindableService health,
      Optional<Admission> admission,
      ApiOptions options,
      Metrics metrics) {
    ExecutorService blocking = newBlockingThreads(options.blockingThreads());
    Statuses.load();
    Offload offload = new Offload(blocking);
    ClusterHeaders headers = new ClusterHeaders(router, cluster, addresses);
    ConnectionOptions connections = options.connections();
    ConnectionLimit limit = new ConnectionLimit(connections.maxConnections(), metrics);
    ForwardedConsumers consumers = new ForwardedConsumers();
    NettyServerBuilder builder = NettyServerBuilder.forAddress(listen);
    admission.ifPresent(present -> present.guard(builder));
    builder
        .directExecutor()
        // When all come back at once, the kernel would turn away what is past gRPC's 128, and
        // they would try again after a second, three, seven.
        .withOption(ChannelOption.SO_BACKLOG, connections.maxConnections())
        .intercept(limit)
        .intercept(new RpcMetrics(metrics)) // added last, called first: it counts refusals too
        .addTransportFilter(limit)
        .maxInboundMessageSize(options.maxMessageBytes())
        .maxConcurrentCallsPerConnection(options.maxCallsPerConnection())
        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTime(connections.keepAliveTime().toMillis(), TimeUnit.MILLISECONDS)
        .keepAliveTimeout(connections.keepAliveTimeout().toMillis(), TimeUnit.MILLISECONDS)
        .maxConnectionIdle(connections.connectionIdle().toMillis(), TimeUnit.MILLISECONDS)
        .permitKeepAliveTime(connections.minClientKeepAlive().toMillis(), TimeUnit.MILLISECONDS)
        .permitKeepAliveWithoutCalls(true)
        .addService(
            ServerInterceptors.intercept(
                WellFormed.of(new LogService(gates, router, reads).definition()),
                headers,
                new CallerNames(),
                new GatewayCallers(options.gateways())))
        .addService(
            ServerInterceptors.intercept(
                WellFormed.of(
                    new ClusterService(
                            cluster, changes, addresses, self, new ToLeader(router, cluster))
                        .bindService()),
                offload,
                headers,
                new GatewayCallers(options.gateways()),
                new ForwardedCalls()))
        .addService(
            ServerInterceptors.intercept(
                WellFormed.of(
                    new GroupService(
                            changes.groups(),
                            changes.groupRequests(),
                            new ToLeader(router, cluster),
                            consumers)
                        .bindService()),
                GroupService.offloading(offload),
                headers,
                new GatewayCallers(options.gateways()),
                new ForwardedCalls(),
                new VisibleLogs()))
        .addService(
            ServerInterceptors.intercept(
                WellFormed.of(
                    new SchemaService(
                            changes.schemas(),
                            changes.schemaTrials(),
                            new ToLeader(router, cluster))
                        .bindService()),
                offload,
                headers,
                new GatewayCallers(options.gateways()),
                new ForwardedCalls()))
        .addService(health)
        .addService(ProtoReflectionServiceV1.newInstance());
    for (BindableService service : peerServices) {
      builder.addService(
          ServerInterceptors.intercept(WellFormed.of(service.bindService()), offload));
    }
    try {
      return new ApiServer(builder.build().start(), blocking, consumers, options, admission);
    } catch (IOException e) {
      blocking.shutdownNow();
      throw new UncheckedIOException("cannot listen on " + listen + ": " + e.getMessage(), e);
    }
  }

  /** The port it listens on. */
  public int port() {
    return server.getPort();
  }

  /** Takes no new calls; open ones go on, but for those of consumers that are forwarded. */
  public void beginStop() {
    server.shutdown();
    consumers.close();
  }

  /** Stops; open calls may go on for as long as the options say. */
  @Override
  public void close() {
    server.shutdown();
    try {
      if (!server.awaitTermination(options.drain().toMillis(), TimeUnit.MILLISECONDS)) {
        server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    blocking.shutdownNow();
    admission.ifPresent(Admission::close);
  }

  private static ExecutorService newBlockingThreads(int threads) {
    AtomicInteger number = new AtomicInteger();
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_WAITING_BLOCKING_CALLS),
            task -> {
              Thread thread = new Thread(task, "varve-cluster-call-" + number.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            });
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }
}
