package io.varve.node;

import com.google.auto.value.AutoBuilder;
import io.varve.config.CacheSizes;
import io.varve.config.ConfigException;
import io.varve.config.ConfigKey;
import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.http.AdminOptions;
import io.varve.node.api.ApiOptions;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.read.ReadLimits;
import io.varve.node.routing.RoutingOptions;
import io.varve.node.security.Security;
import io.varve.statemachine.validation.AppendLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A node's configuration.
 *
 * @param nodeId this node's id
 * @param dataDirectory holds all of the node's files, on one file system
 * @param listen the bind address of the gRPC API; usually the port of the client address
 * @param peerListen the bind address of the Raft server, if it differs from the peer address
 * @param members the founding members, identical on every node; after the first membership change,
 *     the cluster's stored membership applies instead
 * @param joining how to join an existing cluster; required if this node is not in {@code members}
 * @param founding settings that become permanent when the cluster is founded
 * @param limits size limits of one append
 * @param pipeline limits of the append pipeline
 * @param routing limits of the appends buffered for callers
 * @param reads limits of reads and subscriptions
 * @param api limits of the gRPC server
 * @param admin the address and limits of the admin port
 * @param raft Raft timeouts, sizes and limits
 * @param scrubBytesPerSecond the maximum read rate of the background checksum scrub; 0 = disabled
 * @param security TLS and token settings
 */
public record NodeConfig(
    String nodeId,
    Path dataDirectory,
    HostAndPort listen,
    Optional<HostAndPort> peerListen,
    List<MemberConfig> members,
    Optional<JoinConfig> joining,
    FoundingSettings founding,
    AppendLimits limits,
    PipelineOptions pipeline,
    RoutingOptions routing,
    ReadLimits reads,
    ApiOptions api,
    AdminOptions admin,
    RaftTuning raft,
    long scrubBytesPerSecond,
    Security security) {

  public NodeConfig {
    members = List.copyOf(members);
  }

  /**
   * Returns the defaults for a founding member that binds to its advertised addresses.
   *
   * @throws IllegalArgumentException if the node is not a member, or an address is invalid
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

  /** Returns the defaults for a joining node that binds to its advertised addresses. */
  public static NodeConfig of(JoinConfig joining, Path dataDirectory) {
    return of(joining.self(), dataDirectory, List.of(), Optional.of(joining));
  }

  /** Like {@link #of(String, Path, List)}, with the default sizes of a memory budget. */
  public static NodeConfig of(
      String nodeId, Path dataDirectory, List<MemberConfig> members, MemoryBudget memory) {
    NodeConfig sized = NodeConfigFile.defaults(memory);
    return of(nodeId, dataDirectory, members).toBuilder()
        .pipeline(sized.pipeline())
        .routing(sized.routing())
        .reads(sized.reads())
        .raft(sized.raft())
        .build();
  }

  static NodeConfig of(
      MemberConfig self,
      Path dataDirectory,
      List<MemberConfig> members,
      Optional<JoinConfig> joining) {
    return new AutoBuilder_NodeConfig_Builder()
        .nodeId(self.id())
        .dataDirectory(dataDirectory)
        .listen(HostAndPort.parse(self.clientAddress()))
        .members(members)
        .joining(joining)
        .founding(FoundingSettings.defaults())
        .limits(AppendLimits.defaults())
        .pipeline(PipelineOptions.defaults())
        .routing(RoutingOptions.defaults())
        .reads(ReadLimits.defaults())
        .api(ApiOptions.defaults())
        .admin(AdminOptions.defaults())
        .raft(RaftTuning.defaults())
        // A terabyte in under three days, with about a thirtieth of a slow disk's bandwidth, so
        // append latency is barely affected.
        .scrubBytesPerSecond(4 << 20)
        .security(Security.none())
        .build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_NodeConfig_Builder(this);
  }

  /**
   * Reads a configuration file; see {@link NodeConfigFile}.
   *
   * @throws ConfigException if the file is unreadable or invalid
   */
  public static NodeConfig load(Path file) {
    return load(file, overrides());
  }

  /**
   * Reads a configuration file and applies overrides.
   *
   * @throws ConfigException if the file is unreadable, a key unknown or a value invalid
   */
  public static NodeConfig load(Path file, Overrides overrides) {
    return load(file, overrides, MemoryBudget.embedded());
  }

  /**
   * Reads the configuration of a node that runs in its own process.
   *
   * @param memory determines the default sizes
   * @throws ConfigException if the file is unreadable, a key unknown or a value invalid
   */
  public static NodeConfig load(Path file, Overrides overrides, MemoryBudget memory) {
    return NodeConfigFile.load(file, overrides, memory);
  }

  /**
   * Reads only the sizes from which a node's heap is derived.
   *
   * @throws ConfigException if the file is unreadable or a size invalid
   */
  public static CacheSizes cacheSizes(Path file, Overrides overrides) {
    return NodeConfigFile.cacheSizes(file, overrides);
  }

  /** Returns an empty set of overrides for a node's keys. */
  public static Overrides overrides() {
    return new Overrides(keys());
  }

  /** Returns all configuration keys, except those inside a member entry. */
  public static List<ConfigKey> keys() {
    return NodeConfigFile.keys();
  }

  /** Returns the settings that the cluster layer needs. */
  public ClusterConfig cluster() {
    return new ClusterConfig(
        nodeId, dataDirectory, peerListen, members, joining, founding, raft, security.tls());
  }

  /** A nested builder, such as {@link #raftBuilder}, changes its part in place. */
  @AutoBuilder
  public interface Builder {
    Builder nodeId(String value);

    Builder dataDirectory(Path value);

    Builder listen(HostAndPort value);

    Builder peerListen(Optional<HostAndPort> value);

    Builder members(List<MemberConfig> value);

    Builder joining(Optional<JoinConfig> value);

    Builder founding(FoundingSettings value);

    Builder limits(AppendLimits value);

    Builder pipeline(PipelineOptions value);

    Builder routing(RoutingOptions value);

    Builder reads(ReadLimits value);

    Builder api(ApiOptions value);

    Builder admin(AdminOptions value);

    Builder raft(RaftTuning value);

    Builder scrubBytesPerSecond(long value);

    Builder security(Security value);

    String nodeId();

    PipelineOptions.Builder pipelineBuilder();

    ApiOptions.Builder apiBuilder();

    RaftTuning.Builder raftBuilder();

    NodeConfig build();
  }
}
