package io.varve.node;

import io.varve.node.api.ApiOptions;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigKey;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.HostAndPort;
import io.varve.node.config.Joining;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.Overrides;
import io.varve.node.config.RaftTuning;
import io.varve.node.memory.MemoryBudget;
import io.varve.node.ops.AdminOptions;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.read.ReadOptions;
import io.varve.node.routing.RoutingOptions;
import io.varve.node.security.Security;
import io.varve.statemachine.validation.AppendLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Everything a node is told.
 *
 * @param nodeId this node's id
 * @param dataDirectory where everything of this node lies, on one file system
 * @param listen where its gRPC API listens; usually the port of its own client address
 * @param peerListen where its Raft server listens, if not at its own peer address
 * @param members those that found the cluster, the same on every node; from the first change of the
 *     membership on, the cluster itself knows who its members are
 * @param joining how this node comes into a cluster that there is; needed if it is none of the
 *     members
 * @param founding what is fixed for ever if this node's cluster has yet to be founded
 * @param limits how large one append may be
 * @param pipeline bounds of the append pipeline
 * @param routing bounds of what is held for callers
 * @param reads bounds of reads and subscriptions
 * @param api bounds of the gRPC server
 * @param admin where its admin port listens, and its bounds
 * @param raft timeouts, sizes and bounds of its part in the Raft group
 * @param scrubBytesPerSecond how fast everything on the disk is read again and compared with what
 *     was written, at most; 0 = it is not
 * @param security its certificates, and whether it asks for tokens
 */
public record NodeConfig(
    String nodeId,
    Path dataDirectory,
    HostAndPort listen,
    Optional<HostAndPort> peerListen,
    List<MemberConfig> members,
    Optional<Joining> joining,
    FoundingSettings founding,
    AppendLimits limits,
    PipelineOptions pipeline,
    RoutingOptions routing,
    ReadOptions reads,
    ApiOptions api,
    AdminOptions admin,
    RaftTuning raft,
    long scrubBytesPerSecond,
    Security security) {

  /**
   * A terabyte in less than three days, and about a thirtieth of what the slowest of today's disks
   * read: no append waits noticeably longer.
   */
  static final long DEFAULT_SCRUB_BYTES_PER_SECOND = 4 << 20;

  public NodeConfig {
    members = List.copyOf(members);
  }

  /**
   * A node that listens at its own addresses, with the documented defaults.
   *
   * @throws IllegalArgumentException if the members do not include the node, or an address is none
   */
  public static NodeConfig of(String nodeId, Path dataDirectory, List<MemberConfig> members) {
    MemberConfig self =
        members.stream()
            .filter(member -> member.id().equals(nodeId))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("'" + nodeId + "' is not among the members"));
    return of(self, dataDirectory, members, Optional.empty());
  }

  /** A node that joins a cluster, listens at its own addresses, with the documented defaults. */
  public static NodeConfig of(Joining joining, Path dataDirectory) {
    return of(joining.self(), dataDirectory, List.of(), Optional.of(joining));
  }

  private static NodeConfig of(
      MemberConfig self,
      Path dataDirectory,
      List<MemberConfig> members,
      Optional<Joining> joining) {
    return new NodeConfig(
        self.id(),
        dataDirectory,
        HostAndPort.parse(self.clientAddress()),
        Optional.empty(),
        members,
        joining,
        FoundingSettings.defaults(),
        AppendLimits.defaults(),
        PipelineOptions.defaults(),
        RoutingOptions.defaults(),
        ReadOptions.defaults(),
        ApiOptions.defaults(),
        AdminOptions.defaults(),
        RaftTuning.defaults(),
        DEFAULT_SCRUB_BYTES_PER_SECOND,
        Security.none());
  }

  /**
   * Reads a configuration file; {@link NodeConfigFile} documents it.
   *
   * @throws ConfigException if it cannot be read or says something that cannot be
   */
  public static NodeConfig load(Path file) {
    return load(file, overrides());
  }

  /**
   * The same, with values from elsewhere over those of the file.
   *
   * @throws ConfigException if something cannot be read, is not known, or cannot be
   */
  public static NodeConfig load(Path file, Overrides overrides) {
    return load(file, overrides, MemoryBudget.embedded());
  }

  /**
   * The same, for a node that has a process of its own.
   *
   * @param memory what sizes depend on that nobody has set
   * @throws ConfigException if something cannot be read, is not known, or cannot be
   */
  public static NodeConfig load(Path file, Overrides overrides, MemoryBudget memory) {
    return NodeConfigFile.load(file, overrides, memory);
  }

  /** No overrides yet, of the keys a node has. */
  public static Overrides overrides() {
    return new Overrides(keys());
  }

  /** Every key of a node's configuration, those of a member apart. */
  public static List<ConfigKey> keys() {
    return NodeConfigFile.keys();
  }

  /** These, with another part in the Raft group. */
  public NodeConfig withRaft(UnaryOperator<RaftTuning> change) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        founding,
        limits,
        pipeline,
        routing,
        reads,
        api,
        admin,
        change.apply(raft),
        scrubBytesPerSecond,
        security);
  }

  /** These, with another pace at which the disk is read again; 0 = not at all. */
  public NodeConfig withScrubBytesPerSecond(long bytes) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        founding,
        limits,
        pipeline,
        routing,
        reads,
        api,
        admin,
        raft,
        bytes,
        security);
  }

  /** These, with another founding. */
  public NodeConfig withFounding(FoundingSettings settings) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        settings,
        limits,
        pipeline,
        routing,
        reads,
        api,
        admin,
        raft,
        scrubBytesPerSecond,
        security);
  }

  /** These, with another append pipeline. */
  public NodeConfig withPipeline(UnaryOperator<PipelineOptions> change) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        founding,
        limits,
        change.apply(pipeline),
        routing,
        reads,
        api,
        admin,
        raft,
        scrubBytesPerSecond,
        security);
  }

  /** These, with other bounds of the gRPC server. */
  public NodeConfig withApi(UnaryOperator<ApiOptions> change) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        founding,
        limits,
        pipeline,
        routing,
        reads,
        change.apply(api),
        admin,
        raft,
        scrubBytesPerSecond,
        security);
  }

  /** These, with another admin port. */
  public NodeConfig withAdmin(UnaryOperator<AdminOptions> change) {
    return new NodeConfig(
        nodeId,
        dataDirectory,
        listen,
        peerListen,
        members,
        joining,
        founding,
        limits,
        pipeline,
        routing,
        reads,
        api,
        change.apply(admin),
        raft,
        scrubBytesPerSecond,
        security);
  }

  /** What the cluster's part of the node is told. */
  public ClusterConfig cluster() {
    return new ClusterConfig(
        nodeId, dataDirectory, peerListen, members, joining, founding, raft, security.tls());
  }
}
