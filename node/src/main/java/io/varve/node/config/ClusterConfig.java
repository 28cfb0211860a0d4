package io.varve.node.config;

import io.varve.config.HostAndPort;
import io.varve.node.security.NodeTls;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A node's cluster configuration.
 *
 * @param nodeId this node's id, as in {@code members} or {@code joining}
 * @param dataDirectory holds all of the node's data, on one file system
 * @param peerListen the Raft server's bind address; defaults to the peer address
 * @param members the founding members, identical on every node
 * @param joining how to find an existing cluster; required unless this is a founding member
 * @param founding the settings to use if the cluster has yet to be founded
 * @param tuning timeouts, sizes and limits
 * @param tls empty = plaintext between nodes
 */
public record ClusterConfig(
    String nodeId,
    Path dataDirectory,
    Optional<HostAndPort> peerListen,
    List<MemberConfig> members,
    Optional<JoinConfig> joining,
    FoundingSettings founding,
    RaftTuning tuning,
    Optional<NodeTls> tls) {

  public ClusterConfig {
    members = List.copyOf(members);
    Set<String> ids = new HashSet<>();
    Set<String> addresses = new HashSet<>();
    for (MemberConfig member : members) {
      if (!MemberConfig.isId(member.id())) {
        throw new IllegalArgumentException(
            "members: the id '" + member.id() + "' is not 1 to 64 characters of A-Za-z0-9._-");
      }
      if (!ids.add(member.id())) {
        throw new IllegalArgumentException("members: the id '" + member.id() + "' occurs twice");
      }
      for (String address : List.of(member.peerAddress(), member.clientAddress())) {
        if (!addresses.add(address)) {
          throw new IllegalArgumentException(
              "members: "
                  + address
                  + " occurs twice; every client and peer address must be unique");
        }
      }
    }
    if (!ids.contains(nodeId)
        && joining.filter(node -> node.self().id().equals(nodeId)).isEmpty()) {
      throw new IllegalArgumentException(
          "nodeId: '" + nodeId + "' is not among the members " + ids);
    }
  }

  /** Creates a configuration without TLS. */
  public ClusterConfig(
      String nodeId,
      Path dataDirectory,
      Optional<HostAndPort> peerListen,
      List<MemberConfig> members,
      Optional<JoinConfig> joining,
      FoundingSettings founding,
      RaftTuning tuning) {
    this(nodeId, dataDirectory, peerListen, members, joining, founding, tuning, Optional.empty());
  }

  /** Configures a founding member that binds to its peer address, without TLS. */
  public ClusterConfig(
      String nodeId,
      Path dataDirectory,
      List<MemberConfig> members,
      FoundingSettings founding,
      RaftTuning tuning) {
    this(nodeId, dataDirectory, Optional.empty(), members, Optional.empty(), founding, tuning);
  }

  /** This node's id and advertised addresses. */
  public MemberConfig self() {
    return member(nodeId).or(() -> joining.map(JoinConfig::self)).orElseThrow();
  }

  /** Whether this node is a founding member. */
  public boolean founds() {
    return member(nodeId).isPresent();
  }

  /** Whether a join contact is not a founding member, which implies that the cluster exists. */
  public boolean joinsLaterMembers() {
    return joining.stream()
        .flatMap(configured -> configured.contacts().stream())
        .anyMatch(contact ->
            members.stream().noneMatch(member -> member.clientAddress().equalsIgnoreCase(contact)));
  }

  /** The Raft server's bind address. */
  public HostAndPort listensForPeers() {
    return peerListen.orElseGet(() -> HostAndPort.parse(self().peerAddress()));
  }

  public Optional<MemberConfig> member(String id) {
    return members.stream().filter(member -> member.id().equals(id)).findFirst();
  }

  /** All members but this one. */
  public List<MemberConfig> others() {
    return members.stream().filter(member -> !member.id().equals(nodeId)).toList();
  }

  /** Ids of all members, sorted. */
  public List<String> memberIds() {
    return members.stream().map(MemberConfig::id).sorted().toList();
  }

  /** The member that founds the cluster if it must be founded: the one with the lowest id. */
  public String founder() {
    return members.stream().map(MemberConfig::id).min(Comparator.naturalOrder()).orElseThrow();
  }

  public Path identityFile() {
    return layout().identityFile();
  }

  public DataLayout layout() {
    return new DataLayout(dataDirectory);
  }

  public Path raftDirectory() {
    return layout().raftDirectory();
  }

  /** Holds a store that could not be opened, until the node has been refilled. */
  public Path damagedStoreDirectory() {
    return dataDirectory.resolve("store-damaged");
  }

  /** A marker file that exists during a restore. */
  public Path restoringFile() {
    return dataDirectory.resolve("restoring");
  }

  public Path storeDirectory() {
    return layout().storeDirectory();
  }
}
