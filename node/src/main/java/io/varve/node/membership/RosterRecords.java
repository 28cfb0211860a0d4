package io.varve.node.membership;

import com.google.common.collect.ImmutableBiMap;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Stores the membership in {@link #SOURCE}, one event per change, keyed by member id. Changes are
 * thus as durable, ordered and visible as any other event.
 */
public final class RosterRecords {

  public static final String SOURCE = SystemSource.MEMBERS.source();

  private static final ImmutableBiMap<String, Belonging> TYPES =
      ImmutableBiMap.of(
          "MemberAdded",
          Belonging.BELONGING_VOTER,
          "ListenerAdded",
          Belonging.BELONGING_LISTENER,
          "StandbyAdded",
          Belonging.BELONGING_STANDBY,
          "MemberRemoved",
          Belonging.BELONGING_REMOVED);

  private static final SystemRecords<RosterEntry> ENTRIES =
      new SystemRecords<>(SOURCE, OnMalformed.FAIL, RosterRecords::decode);

  private RosterRecords() {}

  /** The membership that a node has applied. */
  public static Roster read(LogReader reader) {
    return Roster.newBuilder()
        .setVersion(ENTRIES.version(reader))
        .addAllEntries(ENTRIES.all(reader, "").toList())
        .build();
  }

  private static Optional<RosterEntry> decode(RawRecord event) {
    if (!TYPES.containsKey(event.type())) {
      return Optional.empty();
    }
    JsonNode data = RecordJson.read(event.data());
    return Optional.of(
        RosterEntry.newBuilder()
            .setId(event.key())
            .setPeerAddress(data.path("peerAddress").asString(""))
            .setClientAddress(data.path("clientAddress").asString(""))
            .setBelonging(TYPES.get(event.type()))
            .build());
  }

  /** Builds a command that records changes only if the membership is still at {@code version}. */
  static Command change(long version, Collection<RosterEntry> entries, Instant now) {
    return CommandFactory.append(
            ENTRIES.fenced(version, entries.stream().map(RosterRecords::event).toList()), now)
        .build();
  }

  /** The event that records a member's role and addresses. */
  public static NewEvent event(RosterEntry entry) {
    JsonNode data =
        RecordJson.object()
            .put("peerAddress", entry.getPeerAddress())
            .put("clientAddress", entry.getClientAddress());
    return ENTRIES
        .event(TYPES.inverse().get(entry.getBelonging()))
        .setKey(entry.getId())
        .setContentType(RecordJson.CONTENT_TYPE)
        .setData(RecordJson.bytes(data))
        .build();
  }
}
