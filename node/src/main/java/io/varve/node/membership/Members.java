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
 * This node's view of the members and their addresses. It comes from the configuration until the
 * first membership change, and from the log afterwards. A node without a log learns it from its
 * peers. Thread-safe.
 */
public final class Members {

  private final ClusterConfig config;
  private final LongSupplier logVersion;
  private final Supplier<Roster> log;
  private volatile Roster newest = Roster.getDefaultInstance();
  private volatile Addresses addresses = new Addresses(0, "");

  /** Cached, because every response carries it. */
  private record Addresses(long version, String text) {}

  /**
   * Starts with the configured members.
   *
   * @param logVersion the roster's version in the local log
   * @param log reads that roster
   */
  public Members(ClusterConfig config, LongSupplier logVersion, Supplier<Roster> log) {
    this.config = config;
    this.logVersion = logVersion;
    this.log = log;
  }

  /** Reloads the roster if the local log has a newer one. */
  public Members refresh() {
    try {
      if (logVersion.getAsLong() > newest.getVersion()) {
        learn(log.get());
      }
    } catch (LogClosedException | StoreException e) {
      // The store is being replaced; keep the last known roster.
    }
    return this;
  }

  /** Adopts a newer roster from probe responses. */
  public void learn(Collection<ProbeResponse> answers) {
    answers.forEach(answer -> learn(answer.getRoster()));
  }

  private synchronized void learn(Roster reported) {
    boolean first = newest.getEntriesCount() == 0 && config.members().isEmpty();
    if (reported.getVersion() > newest.getVersion() || (first && reported.getEntriesCount() > 0)) {
      newest = reported;
    }
  }

  /** The membership version; 0 until the first change. */
  public long version() {
    return newest.getVersion();
  }

  /** All current and former members, as reported to peers. */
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

  /** A node's membership status; empty if it was never a member. */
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

  public Optional<MemberConfig> member(String id) {
    return all().stream().filter(member -> member.id().equals(id)).findFirst();
  }

  /** All members but this node. */
  public List<MemberConfig> others() {
    return all().stream().filter(member -> !member.id().equals(config.nodeId())).toList();
  }

  public List<String> otherIds() {
    return others().stream().map(MemberConfig::id).toList();
  }

  /** Whether a member is meant to stay a non-voting listener. */
  public boolean listensOnly(String id) {
    return belonging(id).equals(Optional.of(Belonging.BELONGING_LISTENER)) || isStandby(id);
  }

  /** Whether a member is a listener that is not advertised to clients. */
  public boolean isStandby(String id) {
    return belonging(id).equals(Optional.of(Belonging.BELONGING_STANDBY));
  }

  /** The ids of removed members. */
  public List<String> removed() {
    return roster().getEntriesList().stream()
        .filter(entry -> entry.getBelonging() == Belonging.BELONGING_REMOVED)
        .map(RosterEntry::getId)
        .toList();
  }

  /** Returns the version, a space, and the comma-separated client addresses of all but standbys. */
  public String addresses() {
    Addresses known = addresses;
    long now = newest.getVersion();
    if (known.version != now || known.text.isEmpty()) {
      known =
          new Addresses(
              now,
              now
                  + " "
                  + all().stream()
                      .filter(member -> !isStandby(member.id()))
                      .map(MemberConfig::clientAddress)
                      .collect(joining(",")));
      addresses = known;
    }
    return known.text;
  }

  /**
   * Fills in a member's empty addresses from the roster.
   *
   * @throws ErrorException if an address is still missing or belongs to another member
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
            Errors.invalid(
                field, field + ": " + address + " is already an address of " + other.id()));
      }
    }
  }

  /** The number of voters in the roster. */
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

  /** Whether the member that sent this response votes and has disk space. */
  public static boolean canLead(ProbeResponse answer) {
    return votes(answer) && !answer.getDiskFull();
  }
}
