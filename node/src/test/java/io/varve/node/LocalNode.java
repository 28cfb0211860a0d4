package io.varve.node;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.varve.metrics.Metrics;
import io.varve.node.api.ApiOptions;
import io.varve.node.api.ApiServer;
import io.varve.node.api.ClusterHeaders;
import io.varve.node.api.LogGates;
import io.varve.node.config.MemberConfig;
import io.varve.node.groups.GroupManager;
import io.varve.node.leader.LeaderContext;
import io.varve.node.membership.Administration;
import io.varve.node.membership.MembershipChanges;
import io.varve.node.membership.NodeChannels;
import io.varve.node.monitoring.HealthMonitor;
import io.varve.node.pipeline.AppendPipeline;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.read.DiskHistories;
import io.varve.node.read.LogReads;
import io.varve.node.read.ReadLimits;
import io.varve.node.removal.RuleChanges;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.DelayedExecutor;
import io.varve.node.routing.RoutingOptions;
import io.varve.node.rpc.ClusterAdministration;
import io.varve.node.rpc.RpcHandlers;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.scheduling.Time;
import io.varve.node.schemas.SchemaCatalog;
import io.varve.node.schemas.SchemaGuard;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.NodeReport;
import io.varve.statemachine.validation.AppendLimits;
import io.varve.statemachine.validation.AppendValidator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/** A node without Raft: the API, router and pipeline over a local store, served on loopback. */
public final class LocalNode implements AutoCloseable {

  /** Bounds a test may change before the node starts. */
  public record Bounds(
      PipelineOptions pipeline,
      RoutingOptions routing,
      ReadLimits reads,
      ApiOptions api,
      AppendLimits limits,
      long dedupWindow) {

    public static Bounds defaults() {
      return new Bounds(
          // Fixed, because tests that fill the pipeline must know its capacity.
          PipelineOptions.builder().maxInFlight(3).build(),
          RoutingOptions.defaults(),
          ReadLimits.defaults(),
          ApiOptions.defaults(),
          AppendLimits.defaults(),
          1_000);
    }
  }

  public final LocalReplicator raft;
  public final AppendPipeline pipeline;
  public final AppendRouter router;
  public final LogReads reads;
  private final GroupManager groups;
  public final ApiServer server;
  public final AtomicBoolean ready = new AtomicBoolean(true);

  /** Client addresses of other nodes, for forwarding. */
  public final Map<String, String> others = new ConcurrentHashMap<>();

  public final Metrics metrics = new Metrics();

  private final ScheduledExecutorService timer = ThreadPools.timer("append-timer");
  private final HealthMonitor health;
  private final ManagedChannel channel;

  public LocalNode(Path directory) {
    this(directory, bounds -> bounds);
  }

  public LocalNode(Path directory, UnaryOperator<Bounds> change) {
    Bounds bounds = change.apply(Bounds.defaults());
    raft = new LocalReplicator(directory, bounds.dedupWindow());
    AppendValidator validator = new AppendValidator(bounds.limits());
    LogGates gate = new LogGates(raft.logs(), validator, ready::get);
    SchemaCatalog schemas = new SchemaCatalog(raft.reader());
    pipeline =
        AppendPipeline.start(raft, new SchemaGuard(schemas, metrics), bounds.pipeline(), metrics);
    router =
        new AppendRouter(
            "n1",
            raft,
            pipeline::submit,
            id -> Optional.ofNullable(others.get(id)),
            gate::logIdentity,
            LocalNode::connect,
            bounds.routing(),
            Time.SYSTEM,
            DelayedExecutor.on(timer));
    reads =
        new LogReads(
            raft.logs(), raft, validator, gate::logIdentity, bounds.reads(), DiskHistories.none());
    reads.measure(metrics);
    router.measure(metrics);
    raft.onHeadMoved(reads::headMoved);
    health = HealthMonitor.start(ready::get, Duration.ofMillis(5));
    LeaderContext leader = new LeaderContext(raft, raft.logs(), InstantSource.system());
    groups = GroupManager.start(leader, Time.SYSTEM, metrics);
    raft.onHeadMoved(groups::headMoved);
    var cluster =
        new ClusterAdministration(new Alone(), address -> address, NodeReport::getDefaultInstance);
    server =
        ApiServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            new ApiServer.Services(
                gate,
                router,
                reads,
                RpcHandlers.of(
                    leader,
                    cluster,
                    request -> GetErasureStatusResponse.getDefaultInstance(),
                    new RuleChanges(leader),
                    groups,
                    schemas,
                    validator),
                new ClusterHeaders(router, new Alone(), address -> address, () -> false),
                List.of(),
                health.service()),
            Optional.empty(),
            bounds.api(),
            metrics);
    others.put("n1", "127.0.0.1:" + server.port());
    channel = connect("127.0.0.1:" + server.port());
  }

  /** A stub cluster that accepts membership changes and ignores them. */
  private static final class Alone implements Administration, MembershipChanges {
    @Override
    public DescribeResponse describe() {
      return DescribeResponse.newBuilder().setNodeId("n1").build();
    }

    @Override
    public MembershipChanges membership() {
      return this;
    }

    @Override
    public void add(MemberConfig member, Belonging wanted, Collection<String> expected) {}

    @Override
    public void remove(String id, Collection<String> expected, boolean evenWithoutMajority) {}

    @Override
    public void promote(String id, Collection<String> expected) {}

    @Override
    public String transfer(String to, String from) {
      return "n1";
    }

    @Override
    public int activate() {
      return Capability.FIRST_LEVEL;
    }

    @Override
    public String memberAddresses() {
      return "0 ";
    }
  }

  /** A new connection to an address. */
  public static ManagedChannel connect(String address) {
    return NodeChannels.open(
        NettyChannelBuilder.forTarget(address)
            .usePlaintext()
            .disableRetry()
            .maxInboundMessageSize(64 << 20));
  }

  public String address() {
    return "127.0.0.1:" + server.port();
  }

  public ManagedChannel channel() {
    return channel;
  }

  /** Returns a stub with a generous deadline. */
  public LogServiceGrpc.LogServiceBlockingStub stub() {
    return LogServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  public LogServiceGrpc.LogServiceStub async() {
    return LogServiceGrpc.newStub(channel);
  }

  /** Header that marks a forwarded call. */
  public static Metadata forwarded() {
    Metadata headers = new Metadata();
    headers.put(io.varve.node.routing.Forwarding.FORWARDED, "n9");
    return headers;
  }

  @Override
  public void close() {
    channel.shutdownNow();
    health.close();
    reads.close();
    groups.close();
    pipeline.close();
    router.stop();
    server.close();
    router.close();
    timer.shutdownNow();
    raft.close();
  }
}
