package io.varve.node.config;

import io.varve.node.security.NodeTls;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a node needs to know to take part in a cluster.
 *
 * @param nodeId this node's id; one of the members'
 * @param dataDirectory where everything of this node lies, on one file system
 * @param peerListen where its Raft server listens, if not at its own peer address
 * @param members those that found the cluster, the same on every node
 * @param joining how this node finds a cluster that there is; needed if it is none of them
 * @param founding what to fix if this node's cluster has yet to be founded
 * @param tuning timeouts, sizes and bounds
 * @param tls empty = nodes speak in the clear
 */
public record ClusterConfig(
    String nodeId,
    Path dataDirectory,
    Optional<HostAndPort> peerListen,
    List<MemberConfig> members,
    Optional<Joining> joining,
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
                  + " occurs twice; each serves one member's clients or its peers");
        }
      }
    }
    if (!ids.contains(nodeId)
        && joining.filter(node -> node.self().id().equals(nodeId)).isEmpty()) {
      throw new IllegalArgumentException(
          "nodeId: '" + nodeId + "' is not among the members " + ids);
    }
  }

  /** A node that speaks in the clear. */
  public ClusterConfig(
      String nodeId,
      Path dataDirectory,
      Optional<HostAndPort> peerListen,
      List<MemberConfig> members,
      Optional<Joining> joining,
      FoundingSettings founding,
      RaftTuning tuning) {
    this(nodeId, dataDirectory, peerListen, members, joining, founding, tuning, Optional.empty());
  }

  /** A node whose Raft server listens where its peers reach it. */
  public ClusterConfig(
      String nodeId,
      Path dataDirectory,
      List<MemberConfig> members,
      FoundingSettings founding,
      RaftTuning tuning) {
    this(nodeId, dataDirectory, Optional.empty(), members, Optional.empty(), founding, tuning);
  }

  /** This node as its peers know it. */
  public MemberConfig self() {
    return member(nodeId).or(() -> joining.map(Joining::self)).orElseThrow();
  }

  /** Whether this node is one of those that found the cluster. */
  public boolean founds() {
    return member(nodeId).isPresent();
  }

  /**
   * Whether it is told to join nodes that are none of the founding ones: there is a cluster then.
   */
  public boolean joinsLaterMembers() {
    return joining.stream()
        .flatMap(told -> told.contacts().stream())
        .anyMatch(
            contact ->
                members.stream()
                    .noneMatch(member -> member.clientAddress().equalsIgnoreCase(contact)));
  }

  /** Where its Raft server listens. */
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

  /** A store that could not be opened, until its node has a fresh copy of everything. */
  public Path damagedStoreDirectory() {
    return dataDirectory.resolve("store-damaged");
  }

  /** There while a restore is under way. */
  public Path restoringFile() {
    return dataDirectory.resolve("restoring");
  }

  public Path storeDirectory() {
    return layout().storeDirectory();
  }
}
