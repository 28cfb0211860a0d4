package io.varve.node;

import io.grpc.ManagedChannel;
import io.varve.config.HostAndPort;
import io.varve.metrics.Metrics;
import io.varve.node.api.ApiServer;
import io.varve.node.api.AuditLog;
import io.varve.node.api.AuthInterceptor;
import io.varve.node.api.BackupService;
import io.varve.node.api.ClientAddresses;
import io.varve.node.api.ClusterHeaders;
import io.varve.node.api.LogGates;
import io.varve.node.backup.BackupRecords;
import io.varve.node.backup.StoreCopies;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.cluster.DataFiles;
import io.varve.node.groups.GroupManager;
import io.varve.node.groups.GroupRecords;
import io.varve.node.indexes.IndexJob;
import io.varve.node.leader.LeaderContext;
import io.varve.node.membership.NodeChannels;
import io.varve.node.monitoring.HealthMonitor;
import io.varve.node.monitoring.LogMetrics;
import io.varve.node.monitoring.StoreMetrics;
import io.varve.node.pipeline.AppendPipeline;
import io.varve.node.pipeline.LogQuota;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.purge.Purge;
import io.varve.node.purge.PurgeStatus;
import io.varve.node.read.DiskHistories;
import io.varve.node.read.LogReads;
import io.varve.node.removal.RetentionJob;
import io.varve.node.removal.RuleChanges;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.DelayedExecutor;
import io.varve.node.rpc.ClusterAdministration;
import io.varve.node.rpc.RpcHandlers;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.scheduling.Time;
import io.varve.node.schemas.SchemaCatalog;
import io.varve.node.schemas.SchemaGuard;
import io.varve.node.scrub.Scrub;
import io.varve.node.security.AccessTokens;
import io.varve.node.security.ConfiguredTokens;
import io.varve.node.security.NodeTls;
import io.varve.node.security.Security;
import io.varve.node.timers.TimerJob;
import io.varve.proto.v1.NodeReport;
import io.varve.statemachine.ratis.Halt;
import io.varve.statemachine.validation.AppendValidator;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running Varve node: wires, starts and stops its components. Thread-safe. */
public final class VarveNode implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(VarveNode.class);

  private static final Duration HEALTH_INTERVAL = Duration.ofMillis(100);

  private final NodeConfig config;
  private final Time time;
  private final NodeMonitoring operations;
  private final Metrics metrics;
  private final ClusterNode cluster;
  private final AppendValidator validator;
  private final LogGates gates;
  private final SchemaCatalog schemas;
  private final LeaderContext leader;
  private final AppendPipeline pipeline;
  private final AppendRouter router;
  private final AuditLog audit;
  private final RuleChanges rules;
  private final TimerJob timers;
  private final DiskHistories histories;
  private final LogReads reads;
  private final GroupManager groups;
  private final HealthMonitor health;
  private final ApiServer api;
  private final Optional<String> exposure;

  /** The running components, newest first. */
  private final Deque<AutoCloseable> opened;

  private final AtomicBoolean closed = new AtomicBoolean();

  private VarveNode(
      NodeConfig config,
      Halt halt,
      Time time,
      Supplier<Optional<String>> alsoNotReady,
      Deque<AutoCloseable> opened) {
    this.config = config;
    this.time = time;
    this.opened = opened;
    exposure = Exposure.check(config);
    // First, so that probes are answered while the store opens.
    operations = open(NodeMonitoring.start(config));
    metrics = operations.metrics();
    cluster = open(ClusterNode.start(config.cluster(), halt, metrics, config.pipeline().clock()));
    validator = new AppendValidator(config.limits());
    gates = new LogGates(cluster.logs(), validator, cluster::ready);
    schemas = new SchemaCatalog(cluster.reader());
    leader = new LeaderContext(cluster, cluster.logs(), cluster.clock());

    open(startScrub()).measure(metrics);
    rules = new RuleChanges(leader);
    open(RetentionJob.start(leader, rules, GroupRecords.RULES, cluster::agreedTime, time, metrics));
    timers = open(new TimerJob(leader, cluster::agreedTime, time, metrics));
    open(new IndexJob(leader, time, metrics));
    LogQuota quota = config.pipeline().logQuota();
    histories = open(startDiskHistories());
    Purge purge =
        open(
            Purge.start(cluster, config.cluster(), quota, histories::clear, leader, time, metrics));
    StoreCopies copies = open(new StoreCopies(cluster, config.nodeId(), config.dataDirectory()));

    pipeline = open(startPipeline());
    router = open(newRouter());
    audit = new AuditLog(router, cluster.reader()::head);
    reads = open(newReads());
    groups = open(GroupManager.start(leader, time, metrics));
    cluster.onApplied(head -> reads.headMoved());
    cluster.onApplied(head -> groups.headMoved());
    health = open(HealthMonitor.start(cluster::ready, HEALTH_INTERVAL));
    registerMetrics();
    api = open(startApi(purge, copies));
    reportServing(alsoNotReady);
  }

  /**
   * Starts a node and returns once it serves its API. Founding, joining and leader election
   * continue in the background: see {@link #ready()}.
   *
   * @throws RuntimeException if the data directory or an address cannot be used
   */
  public static VarveNode start(NodeConfig config) {
    return start(config, Halt.process());
  }

  /**
   * Starts a node with a custom handler for fatal errors.
   *
   * @param halt called instead of exiting the process, on any thread
   */
  public static VarveNode start(NodeConfig config, Halt halt) {
    return start(config, halt, Time.SYSTEM);
  }

  /**
   * Starts a node whose timers, retention, purges, scrubs and token checks run on the given clock.
   */
  public static VarveNode start(NodeConfig config, Halt halt, Time time) {
    return start(config, halt, time, Optional::empty);
  }

  /**
   * Starts a node whose admin port also reports the readiness of something else in its process.
   *
   * @param alsoNotReady why that is not ready; empty = ready. It does not affect {@link #ready()}
   */
  public static VarveNode startBeside(NodeConfig config, Supplier<Optional<String>> alsoNotReady) {
    return start(config, Halt.process(), Time.SYSTEM, alsoNotReady);
  }

  private static VarveNode start(
      NodeConfig config, Halt halt, Time time, Supplier<Optional<String>> alsoNotReady) {
    Deque<AutoCloseable> opened = new ArrayDeque<>();
    try {
      return new VarveNode(config, halt, time, alsoNotReady, opened);
    } catch (RuntimeException | Error e) {
      opened.forEach(VarveNode::closeQuietly);
      throw e;
    }
  }

  private <T extends AutoCloseable> T open(T part) {
    opened.push(part);
    return part;
  }

  /** The scrub pauses while the node catches up or receives a snapshot, which need the disk. */
  private Scrub startScrub() {
    return Scrub.start(
        DataFiles.of(cluster, config.cluster()),
        config.scrubBytesPerSecond(),
        config.dataDirectory().resolve("scrub"),
        cluster::takesPart,
        time);
  }

  private AppendPipeline startPipeline() {
    PipelineOptions given = config.pipeline();
    AppendPipeline started =
        AppendPipeline.start(
            cluster,
            new SchemaGuard(schemas, metrics),
            given.toBuilder().clock(cluster.clock()).build(),
            metrics);
    cluster.watchPipeline(started::isBlocked);
    return started;
  }

  private AppendRouter newRouter() {
    ScheduledExecutorService timer = ThreadPools.timer("append-timer");
    opened.push(timer::shutdownNow);
    return new AppendRouter(
        config.nodeId(),
        cluster,
        pipeline::submit,
        cluster::clientAddress,
        gates::logIdentity,
        address -> connect(address, config),
        config.routing(),
        Time.SYSTEM,
        DelayedExecutor.on(timer));
  }

  private DiskHistories startDiskHistories() {
    DiskHistories started =
        DiskHistories.start(config.dataDirectory(), config.reads(), cluster.disk()::cacheLimit);
    cluster.disk().countAsFree(started::bytes);
    return started;
  }

  private LogReads newReads() {
    return new LogReads(
        cluster.logs(), cluster, validator, gates::logIdentity, config.reads(), histories);
  }

  private void registerMetrics() {
    router.measure(metrics);
    reads.measure(metrics);
    StoreMetrics.register(metrics, cluster.reader(), config.dataDirectory(), histories::bytes);
    LogMetrics.register(metrics, cluster.logs());
    BackupRecords.measure(metrics, cluster.reader());
  }

  private ApiServer startApi(Purge purge, StoreCopies copies) {
    ClientAddresses addresses =
        new ClientAddresses(
            config.api().clientDomain(),
            HostAndPort.parse(config.cluster().self().clientAddress()).host(),
            config.security().tls().map(NodeTls::own));
    UnaryOperator<String> advertised = config.api().advertise() ? addresses::advertised : any -> "";
    Supplier<NodeReport> report =
        () -> NodeReports.of(cluster, timers, operations, config.dataDirectory(), exposure);
    var administration = new ClusterAdministration(cluster, advertised, report);
    var purgeStatus = new PurgeStatus(cluster, config.nodeId(), leader, purge);
    var services =
        new ApiServer.Services(
            gates,
            router,
            reads,
            RpcHandlers.of(
                leader, administration, purgeStatus::get, rules, groups, schemas, validator),
            new ClusterHeaders(router, cluster, advertised, cluster::isLagging),
            List.of(cluster.peerService(), new BackupService(gates, router, copies)),
            health.service());
    services.handlers().moveStatus().measure(metrics);
    var listen = new InetSocketAddress(config.listen().host(), config.listen().port());
    return ApiServer.start(listen, services, admission().map(this::open), config.api(), metrics);
  }

  private void reportServing(Supplier<Optional<String>> alsoNotReady) {
    LOG.info("Node {} serves its API at {}", config.nodeId(), config.listen().text());
    operations
        .health()
        .serves(
            pipeline::running,
            () -> cluster.notReady().or(alsoNotReady),
            cluster::standsAside,
            cluster::configuredDifferently);
    operations.status().follow(cluster::standing, cluster::absentMembers);
  }

  private Optional<AuthInterceptor> admission() {
    if (!(config.security()
        instanceof Security.Secured(NodeTls tls, ConfiguredTokens configured))) {
      return Optional.empty();
    }
    var tokens =
        new AccessTokens(
            configured,
            cluster.reader(),
            cluster::readBarrier,
            cluster::exchangeTokensVersion,
            time,
            config.pipeline().clock());
    return Optional.of(new AuthInterceptor(tls, tokens, audit, time));
  }

  public NodeConfig config() {
    return config;
  }

  /** Returns the port of the gRPC API. */
  public int port() {
    return api.port();
  }

  /** Returns the address of the admin port, if enabled. */
  public Optional<HostAndPort> adminAddress() {
    return operations.adminAddress();
  }

  /**
   * Whether the node votes, knows a leader, and has caught up with everything that was acknowledged
   * before it started.
   */
  public boolean ready() {
    return cluster.ready();
  }

  /** Whether this node is the leader. */
  public boolean leads() {
    return cluster.leads();
  }

  public ClusterNode cluster() {
    return cluster;
  }

  /**
   * Shuts down gracefully: rejects new calls, drains in-flight calls for a bounded time, ends
   * streams so that clients reconnect elsewhere, stops Raft and closes the store.
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    LOG.info("Node {} is shutting down", config.nodeId());
    cluster.closeSoon();
    operations.status().close();
    operations.health().stops();
    health.close();
    api.beginStop();
    reads.close();
    api.drainAdministrativeCalls();
    groups.close();
    audit.awaitWritten(config.api().drain());
    pipeline.close(config.api().drain());
    router.stop();
    api.close();
    opened.removeAll(List.of(health, reads, groups, pipeline, api, cluster, operations));
    opened.forEach(VarveNode::closeQuietly);
    cluster.close();
    operations.close();
    LOG.info("Node {} has stopped", config.nodeId());
  }

  /** Opens a channel for forwarding appends. */
  private static ManagedChannel connect(String address, NodeConfig config) {
    return NodeChannels.open(
        NodeChannels.forLargeRequests(address, config.security().tls())
            .maxInboundMessageSize(config.api().maxMessageBytes()));
  }

  private static void closeQuietly(AutoCloseable opened) {
    try {
      opened.close();
    } catch (Exception e) {
      LOG.warn("Cannot close a component of the node", e);
    }
  }
}
