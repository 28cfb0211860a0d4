package io.varve.node.api;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.varve.metrics.Metrics;
import io.varve.node.memory.ProcessMemory;
import io.varve.node.read.LogReads;
import io.varve.node.routing.AppendRouter;
import io.varve.node.rpc.RpcHandlers;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.SchemaServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A node's gRPC server: log, group, schema, cluster, peer, backup, health and reflection services.
 */
public final class ApiServer implements AutoCloseable {

  /** How long a connection may take for its TLS and HTTP/2 handshakes. */
  private static final long HANDSHAKE_SECONDS = 10;

  /**
   * The parts of a node that the server exposes.
   *
   * @param internal the services for peers and backups, whose responses get no cluster headers
   */
  public record Services(
      LogGates gates,
      AppendRouter router,
      LogReads reads,
      RpcHandlers handlers,
      ClusterHeaders headers,
      List<BindableService> internal,
      BindableService health) {}

  private final ForwardedConsumers consumers = new ForwardedConsumers();
  private final ApiOptions options;
  private final LeaderRouter leader;
  private final ConsumerWatch consumerWatch;
  private final Dispatcher dispatcher;
  private final Server server;

  private ApiServer(NettyServerBuilder transport, Services services, ApiOptions options)
      throws IOException {
    this.options = options;
    this.leader = new LeaderRouter(services.router());
    this.consumerWatch = new ConsumerWatch(services.router());
    this.dispatcher = new Dispatcher(services.handlers(), leader, options.blockingThreads());
    addServices(transport, services);
    this.server = transport.build().start();
    consumerWatch.start();
  }

  /**
   * Starts serving.
   *
   * @param listen port 0 = any free one
   * @param admission empty = plaintext, open to everybody
   * @throws UncheckedIOException if the address cannot be bound
   */
  public static ApiServer start(
      InetSocketAddress listen,
      Services services,
      Optional<AuthInterceptor> admission,
      ApiOptions options,
      Metrics metrics) {
    Statuses.load();
    NettyServerBuilder transport = NettyServerBuilder.forAddress(listen);
    admission.ifPresent(present -> present.guard(transport));
    configure(transport, options, metrics);
    try {
      return new ApiServer(transport, services, options);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on " + listen + ": " + e.getMessage(), e);
    }
  }

  private static void configure(NettyServerBuilder transport, ApiOptions options, Metrics metrics) {
    ConnectionOptions connections = options.connections();
    InboundMemoryLimit memory = new InboundMemoryLimit(ProcessMemory.direct(), Time.SYSTEM);
    ConnectionLimit limit = new ConnectionLimit(connections.maxConnections(), metrics);
    transport
        .directExecutor()
        // In a reconnect storm, the kernel would drop connections beyond gRPC's backlog of 128,
        // and clients would retry only after 1, 3 and 7 seconds.
        .withOption(ChannelOption.SO_BACKLOG, connections.maxConnections())
        .intercept(memory)
        .intercept(limit)
        .intercept(new RpcMetrics(metrics)) // added last, called first: it counts refusals too
        .addTransportFilter(limit)
        .maxInboundMessageSize(options.maxMessageBytes())
        .addStreamTracerFactory(memory)
        .flowControlWindow(memory.windowBytes())
        .maxConcurrentCallsPerConnection(options.maxCallsPerConnection())
        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTime(connections.keepAliveTime().toMillis(), TimeUnit.MILLISECONDS)
        .keepAliveTimeout(connections.keepAliveTimeout().toMillis(), TimeUnit.MILLISECONDS)
        .maxConnectionIdle(connections.connectionIdle().toMillis(), TimeUnit.MILLISECONDS)
        .permitKeepAliveTime(connections.minClientKeepAlive().toMillis(), TimeUnit.MILLISECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  private void addServices(NettyServerBuilder transport, Services services) {
    CallContext context = new CallContext();
    RpcHandlers handlers = services.handlers();
    List<ServerServiceDefinition> forClients =
        List.of(
            new LogService(services.gates(), services.router(), services.reads()).definition(),
            new GroupService(
                    handlers.groups(), handlers.groupRequests(), leader, consumers, consumerWatch)
                .bindService(),
            new ClusterServiceGrpc.ClusterServiceImplBase() {}.bindService(),
            new MoveServiceGrpc.MoveServiceImplBase() {}.bindService(),
            new IndexServiceGrpc.IndexServiceImplBase() {}.bindService(),
            new SchemaServiceGrpc.SchemaServiceImplBase() {}.bindService());
    for (ServerServiceDefinition service : forClients) {
      transport.addService(
          ServerInterceptors.intercept(dispatcher.bind(service), services.headers(), context));
    }
    for (BindableService service : services.internal()) {
      transport.addService(
          ServerInterceptors.intercept(dispatcher.bind(service.bindService()), context));
    }
    transport.addService(services.health()).addService(ProtoReflectionServiceV1.newInstance());
  }

  public int port() {
    return server.getPort();
  }

  /** Rejects new calls and ends forwarded consumer calls. Other open calls continue. */
  public void beginStop() {
    server.shutdown();
    consumers.close();
  }

  /** Refuses the queued administrative calls, and gives running ones the drain period to finish. */
  public void drainAdministrativeCalls() {
    dispatcher.drain(options.drain());
  }

  /** Stops the server, giving open calls the drain period to finish. */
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
    consumerWatch.close();
    dispatcher.close();
  }
}
