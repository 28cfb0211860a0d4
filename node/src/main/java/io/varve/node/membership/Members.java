package io.varve.node.membership;

import static java.util.stream.Collectors.joining;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Who belongs to the cluster and where each is reached, as far as this node knows. Those that were
 * configured, until the membership was first changed; from then on the log says, and a node that
 * has no log yet is told by its peers. Thread-safe.
 */
public final class Members {

  private final ClusterConfig config;
  private final LongSupplier logVersion;
  private final Supplier<Roster> log;
  private volatile Roster newest = Roster.getDefaultInstance();
  private volatile Addresses addresses = new Addresses(0, "");

  /** Told with every answer, so made once. */
  private record Addresses(long version, String text) {}

  /**
   * Knows what was configured.
   *
   * @param logVersion the version of the roster that stands in this node's log
   * @param log reads it
   */
  public Members(ClusterConfig config, LongSupplier logVersion, Supplier<Roster> log) {
    this.config = config;
    this.logVersion = logVersion;
    this.log = log;
  }

  /** Looks into this node's log again. */
  public Members refresh() {
    try {
      if (logVersion.getAsLong() > newest.getVersion()) {
        learn(log.get());
      }
    } catch (LogClosedException | StoreException e) {
      // The store is replaced just now: what was known still is.
    }
    return this;
  }

  /** Learns from what peers have answered. */
  public void learn(Collection<ProbeResponse> answers) {
    answers.forEach(answer -> learn(answer.getRoster()));
  }

  private synchronized void learn(Roster told) {
    boolean first = newest.getEntriesCount() == 0 && config.members().isEmpty();
    if (told.getVersion() > newest.getVersion() || (first && told.getEntriesCount() > 0)) {
      newest = told;
    }
  }

  /** How often the membership was changed; 0 = never. */
  public long version() {
    return newest.getVersion();
  }

  /** What is told to peers: everybody there ever was. */
  public Roster roster() {
    Roster known = newest;
    if (known.getEntriesCount() > 0) {
      return known;
    }
    Roster.Builder configured = Roster.newBuilder();
    config
        .members()
        .forEach(member -> configured.addEntries(entry(member, Belonging.BELONGING_VOTER)));
    return configured.build();
  }

  public static RosterEntry entry(MemberConfig member, Belonging belonging) {
    return RosterEntry.newBuilder()
        .setId(member.id())
        .setPeerAddress(member.peerAddress())
        .setClientAddress(member.clientAddress())
        .setBelonging(belonging)
        .build();
  }

  /** What the node is to the cluster; empty = nobody it ever knew. */
  public Optional<Belonging> belonging(String id) {
    return roster().getEntriesList().stream()
        .filter(entry -> entry.getId().equals(id))
        .map(RosterEntry::getBelonging)
        .findFirst();
  }

  /** Every member; this node too, unless it was removed. */
  public List<MemberConfig> all() {
    Map<String, MemberConfig> members = new LinkedHashMap<>();
    boolean removed = false;
    for (RosterEntry entry : roster().getEntriesList()) {
      if (entry.getBelonging() != Belonging.BELONGING_REMOVED) {
        members.put(
            entry.getId(),
            new MemberConfig(entry.getId(), entry.getPeerAddress(), entry.getClientAddress()));
      } else {
        removed |= entry.getId().equals(config.nodeId());
      }
    }
    if (!removed) {
      members.putIfAbsent(config.nodeId(), config.self());
    }
    return List.copyOf(members.values());
  }

  /** A member, if there is one of that id. */
  public Optional<MemberConfig> member(String id) {
    return all().stream().filter(member -> member.id().equals(id)).findFirst();
  }

  /** All members but this node. */
  public List<MemberConfig> others() {
    return all().stream().filter(member -> !member.id().equals(config.nodeId())).toList();
  }

  /** Their ids. */
  public List<String> otherIds() {
    return others().stream().map(MemberConfig::id).toList();
  }

  /** Whether a member is to follow without ever voting. */
  public boolean listensOnly(String id) {
    return belonging(id).equals(Optional.of(Belonging.BELONGING_LISTENER));
  }

  /** Ids of those that were removed. */
  public List<String> removed() {
    return roster().getEntriesList().stream()
        .filter(entry -> entry.getBelonging() == Belonging.BELONGING_REMOVED)
        .map(RosterEntry::getId)
        .toList();
  }

  /** The version, a blank, and where clients reach the members, with commas between. */
  public String addresses() {
    Addresses known = addresses;
    long now = newest.getVersion();
    if (known.version != now || known.text.isEmpty()) {
      known =
          new Addresses(
              now,
              now + " " + all().stream().map(MemberConfig::clientAddress).collect(joining(",")));
      addresses = known;
    }
    return known.text;
  }

  /**
   * A member as it shall be: an address that is not said stays what it was.
   *
   * @throws ErrorException if one is needed, or another member has it
   */
  MemberConfig complete(MemberConfig asked) {
    RosterEntry before =
        roster().getEntriesList().stream()
            .filter(entry -> entry.getId().equals(asked.id()))
            .findFirst()
            .orElse(RosterEntry.getDefaultInstance());
    MemberConfig whole =
        new MemberConfig(
            asked.id(),
            asked.peerAddress().isEmpty() ? before.getPeerAddress() : asked.peerAddress(),
            asked.clientAddress().isEmpty() ? before.getClientAddress() : asked.clientAddress());
    requireFree("peer_address", whole.peerAddress(), whole.id());
    requireFree("client_address", whole.clientAddress(), whole.id());
    return whole;
  }

  private void requireFree(String field, String address, String id) {
    if (address.isEmpty()) {
      throw new ErrorException(
          Errors.invalid(field, field + " is missing, and " + id + " was never a member"));
    }
    for (MemberConfig other : all()) {
      boolean taken =
          address.equalsIgnoreCase(other.peerAddress())
              || address.equalsIgnoreCase(other.clientAddress());
      if (taken && !other.id().equals(id)) {
        throw new ErrorException(
            Errors.invalid(field, field + ": " + address + " is an address of " + other.id()));
      }
    }
  }

  /** How many members shall vote. */
  public int voters() {
    return (int)
        roster().getEntriesList().stream()
            .filter(entry -> entry.getBelonging() == Belonging.BELONGING_VOTER)
            .count();
  }

  public static boolean votes(ProbeResponse answer) {
    return switch (answer.getRole()) {
      case MEMBER_ROLE_LEADER, MEMBER_ROLE_FOLLOWER, MEMBER_ROLE_CANDIDATE -> true;
      default -> false;
    };
  }
}
