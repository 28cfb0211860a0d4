package io.varve.node;

import io.grpc.ManagedChannel;
import io.varve.node.api.Admission;
import io.varve.node.api.ApiOptions;
import io.varve.node.api.ApiServer;
import io.varve.node.api.BackupService;
import io.varve.node.api.Changes;
import io.varve.node.api.ClientAddresses;
import io.varve.node.api.LogChanges;
import io.varve.node.api.LogGates;
import io.varve.node.backup.BackupLog;
import io.varve.node.backup.StoreCopies;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.cluster.DataFiles;
import io.varve.node.config.HostAndPort;
import io.varve.node.groups.GroupRecords;
import io.varve.node.groups.GroupRequests;
import io.varve.node.groups.Groups;
import io.varve.node.leader.Leading;
import io.varve.node.membership.NodeChannels;
import io.varve.node.ops.HealthMonitor;
import io.varve.node.ops.LogMetrics;
import io.varve.node.ops.StoreMetrics;
import io.varve.node.pipeline.AppendPipeline;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.purge.Purge;
import io.varve.node.purge.PurgeStatus;
import io.varve.node.read.LogReads;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.RuleChanges;
import io.varve.node.removal.RuleKeeper;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.RoutingClock;
import io.varve.node.scheduling.Scheduler;
import io.varve.node.schemas.SchemaCatalog;
import io.varve.node.schemas.SchemaChanges;
import io.varve.node.schemas.SchemaGuard;
import io.varve.node.schemas.SchemaTrials;
import io.varve.node.scrub.Scrub;
import io.varve.node.security.AccessTokens;
import io.varve.node.security.BearerHeader;
import io.varve.node.security.NodeTls;
import io.varve.node.security.Security;
import io.varve.statemachine.ratis.Halt;
import io.varve.statemachine.validation.AppendValidator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One Varve node, from its start to its stop. Thread-safe. */
public final class VarveNode implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(VarveNode.class);

  private static final Duration HEALTH_INTERVAL = Duration.ofMillis(100);

  private final NodeConfig config;
  private final ClusterNode cluster;
  private final AppendPipeline pipeline;
  private final AppendRouter router;
  private final LogReads reads;
  private final Groups groups;

  /** What works on the store beside the calls. */
  private final List<AutoCloseable> background;

  private final HealthMonitor health;
  private final ApiServer api;
  private final Operations operations;
  private boolean closed;

  private VarveNode(
      NodeConfig config,
      ClusterNode cluster,
      AppendPipeline pipeline,
      AppendRouter router,
      LogReads reads,
      Groups groups,
      List<AutoCloseable> background,
      HealthMonitor health,
      ApiServer api,
      Operations operations) {
    this.config = config;
    this.cluster = cluster;
    this.pipeline = pipeline;
    this.router = router;
    this.reads = reads;
    this.groups = groups;
    this.background = background;
    this.health = health;
    this.api = api;
    this.operations = operations;
  }

  /**
   * Starts a node. Returns once it serves its API; founding, joining and electing go on in the
   * background: see {@link #ready()}.
   *
   * @throws RuntimeException if the data directory or the address cannot be used
   */
  public static VarveNode start(NodeConfig config) {
    return start(config, Halt.process());
  }

  /**
   * The same, with something else than ending the process to do when the node must not go on.
   *
   * @param halt what to do; may be called on any thread
   */
  public static VarveNode start(NodeConfig config, Halt halt) {
    return start(config, halt, Scheduler.SYSTEM);
  }

  /** Starts a node whose retention, purges, scrubs and token checks run on the given scheduler. */
  public static VarveNode start(NodeConfig config, Halt halt, Scheduler scheduler) {
    // First of all: probes are answered while the store opens, which may take a while.
    Operations operations = Operations.start(config);
    ClusterNode cluster;
    try {
      cluster =
          ClusterNode.start(
              config.cluster(), halt, operations.metrics(), config.pipeline().clock());
    } catch (RuntimeException | Error e) {
      operations.close();
      throw e;
    }
    try {
      return serve(config, cluster, operations, scheduler);
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  /** Puts the API in front of a cluster node. */
  private static VarveNode serve(
      NodeConfig config, ClusterNode cluster, Operations operations, Scheduler scheduler) {
    Deque<AutoCloseable> opened = new ArrayDeque<>();
    opened.push(operations);
    try {
      AppendValidator validator = new AppendValidator(config.limits());
      LogGates gates = new LogGates(cluster.reader(), cluster.logs(), validator);
      SchemaCatalog schemas = new SchemaCatalog(cluster.reader());
      PipelineOptions given = config.pipeline();
      AppendPipeline pipeline =
          AppendPipeline.start(
              cluster,
              new SchemaGuard(schemas, operations.metrics()),
              given.withOutside(cluster.clock(), given.nanoTime(), given.saltSeeds()),
              operations.metrics());
      opened.push(pipeline);
      AppendRouter router =
          new AppendRouter(
              config.nodeId(),
              cluster,
              pipeline::submit,
              cluster::clientAddress,
              gates::logIdentity,
              address -> connect(address, config),
              config.routing(),
              RoutingClock.system());
      opened.push(router);
      router.measure(operations.metrics());
      LogReads reads =
          new LogReads(
              cluster.reader(),
              cluster.logs(),
              cluster,
              validator,
              gates::logIdentity,
              config.reads());
      opened.push(reads);
      reads.measure(operations.metrics());
      StoreMetrics.register(operations.metrics(), cluster.reader(), config.dataDirectory());
      LogMetrics.register(operations.metrics(), cluster.logs());
      cluster.onApplied(head -> reads.headMoved());
      // Not while the node catches up or is given a copy: both need the disk.
      Scrub scrub =
          Scrub.start(
              DataFiles.of(cluster, config.cluster()),
              config.scrubBytesPerSecond(),
              config.dataDirectory().resolve("scrub"),
              cluster::takesPart,
              scheduler);
      opened.push(scrub);
      scrub.measure(operations.metrics());
      StoreCopies copies = new StoreCopies(cluster, config.nodeId(), config.dataDirectory());
      opened.push(copies);
      BackupLog.measure(operations.metrics(), cluster.reader());
      Leading leader = new Leading(cluster, cluster.reader(), cluster.logs(), cluster.clock());
      RuleKeeper rules =
          RuleKeeper.start(
              leader, GroupRecords.RULES, cluster::agreedTime, scheduler, operations.metrics());
      opened.push(rules);
      Groups groups = Groups.start(leader, scheduler, operations.metrics());
      opened.push(groups);
      cluster.onApplied(head -> groups.headMoved());
      Purge purge =
          Purge.start(
              cluster, config.cluster(), given.logQuota(), leader, scheduler, operations.metrics());
      opened.push(purge);
      HealthMonitor health = HealthMonitor.start(cluster::ready, HEALTH_INTERVAL);
      opened.push(health);
      Optional<Admission> admission = admission(config, cluster, router, scheduler);
      admission.ifPresent(opened::push);
      ApiServer api =
          ApiServer.start(
              new InetSocketAddress(config.listen().host(), config.listen().port()),
              gates,
              new Changes(
                  new LogChanges(leader, groups::forget),
                  new Erasure(leader),
                  new PurgeStatus(cluster, config.nodeId(), leader, purge)::get,
                  new RuleChanges(leader),
                  groups,
                  new GroupRequests(validator),
                  new SchemaChanges(leader),
                  new SchemaTrials(leader, schemas)),
              router,
              reads,
              cluster,
              new ClientAddresses(
                  config.api().clientDomain(),
                  HostAndPort.parse(config.cluster().self().clientAddress()).host(),
                  config.security().tls().map(NodeTls::own)),
              () -> OwnReport.of(cluster, operations, config.dataDirectory()),
              List.of(
                  cluster.peerService(),
                  BackupService.of(gates, router, copies, config.api().gateways())),
              health.service(),
              admission,
              config.api(),
              operations.metrics());
      LOG.info("Node {} serves its API at {}", config.nodeId(), config.listen().text());
      operations
          .health()
          .serves(
              pipeline::running,
              cluster::notReady,
              cluster::standsAside,
              cluster::configuredDifferently);
      operations.status().follow(cluster::standing, cluster::absentMembers);
      return new VarveNode(
          config,
          cluster,
          pipeline,
          router,
          reads,
          groups,
          List.of(rules, purge, scrub, copies),
          health,
          api,
          operations);
    } catch (RuntimeException | Error e) {
      opened.forEach(VarveNode::closeQuietly);
      throw e;
    }
  }

  private static Optional<Admission> admission(
      NodeConfig config, ClusterNode cluster, AppendRouter router, Scheduler scheduler) {
    Security security = config.security();
    InetAddress listens = new InetSocketAddress(config.listen().host(), 0).getAddress();
    if (!security.checksTokens() && listens != null && !listens.isLoopbackAddress()) {
      LOG.warn(
          "THIS NODE ASKS FOR NO TOKENS: whoever may connect to {} may read, append and administer."
              + " See security.administratorHashes",
          config.listen().text());
    }
    Optional<AccessTokens> tokens =
        security.checksTokens()
            ? Optional.of(
                new AccessTokens(
                    security,
                    config.api().gateways(),
                    cluster.reader(),
                    cluster::readBarrier,
                    scheduler.clock(),
                    config.pipeline().clock()))
            : Optional.empty();
    return security.tls().map(tls -> new Admission(tls, tokens, router, scheduler));
  }

  /** What the node was told. */
  public NodeConfig config() {
    return config;
  }

  /** The port its API listens on. */
  public int port() {
    return api.port();
  }

  /** Where its admin port listens, if it has one. */
  public Optional<HostAndPort> adminAddress() {
    return operations.adminAddress();
  }

  /**
   * Whether it is of use: it votes, knows a leader, and has once applied everything that was
   * acknowledged before it started.
   */
  public boolean ready() {
    return cluster.ready();
  }

  /** Whether it leads now. */
  public boolean leads() {
    return cluster.leads();
  }

  /** The node's part in its cluster. */
  public ClusterNode cluster() {
    return cluster;
  }

  /**
   * Stops: takes no new calls, lets what is in flight be answered for a bounded time, tells every
   * stream to go elsewhere, leaves the cluster, closes the store.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    LOG.info("Node {} stops", config.nodeId());
    cluster.closeSoon();
    operations.status().close();
    operations.health().stops();
    health.close();
    api.beginStop();
    reads.close();
    groups.close();
    pipeline.close(config.api().drain());
    router.stop();
    api.close();
    router.close();
    background.forEach(VarveNode::closeQuietly);
    cluster.close();
    operations.close();
    LOG.info("Node {} has stopped", config.nodeId());
  }

  /** A connection over which appends are forwarded. */
  private static ManagedChannel connect(String address, NodeConfig config) {
    ApiOptions options = config.api();
    return NodeChannels.open(
        NodeChannels.to(address, config.security().tls())
            .maxInboundMessageSize(options.maxMessageBytes())
            // This node has found its callers entitled: the leader need not know them.
            .intercept(options.gateways().own().map(BearerHeader::showing).stream().toList()));
  }

  private static void closeQuietly(AutoCloseable opened) {
    try {
      opened.close();
    } catch (Exception e) {
      LOG.warn("A part of the node cannot be closed", e);
    }
  }
}
