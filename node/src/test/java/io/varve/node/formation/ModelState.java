package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.membership.RosterRecords;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The applied state that formation depends on: the log identity, the members and the head.
 *
 * @param index the last applied Raft index; −1 if none
 */
record ModelState(long index, ByteString logIdentity, Roster roster, long head) {

  static final ModelState EMPTY =
      new ModelState(-1, ByteString.EMPTY, Roster.getDefaultInstance(), 0);

  private static final Map<String, Belonging> TYPES =
      Map.of(
          "MemberAdded", Belonging.BELONGING_VOTER,
          "ListenerAdded", Belonging.BELONGING_LISTENER,
          "MemberRemoved", Belonging.BELONGING_REMOVED);

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The state after an entry, and the outcomes for its caller. */
  record Step(ModelState next, List<AppendOutcome> outcomes) {}

  /** Returns a node's membership status; unspecified if the log has none. */
  Belonging belonging(String id) {
    return roster.getEntriesList().stream()
        .filter(entry -> entry.getId().equals(id))
        .map(RosterEntry::getBelonging)
        .findFirst()
        .orElse(Belonging.BELONGING_UNSPECIFIED);
  }

  /** Applies a Raft entry's command. An empty command only advances the index. */
  Step apply(long at, ByteString entry) {
    if (entry.isEmpty()) {
      return new Step(new ModelState(at, logIdentity, roster, head), List.of());
    }
    Command command;
    try {
      command = Command.parseFrom(entry);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (command.hasFounding()) {
      ByteString identity =
          logIdentity.isEmpty() ? command.getFounding().getLogIdentity() : logIdentity;
      return new Step(new ModelState(at, identity, roster, head), List.of());
    }
    Append append = command.getAppendBatch().getAppends(0);
    if (!append.getEvents(0).getSource().equals(RosterRecords.SOURCE)) {
      return new Step(new ModelState(at, logIdentity, roster, head + 1), appended(head + 1));
    }
    if (append.getConditions(0).getExpectedVersion().getExactly() != roster.getVersion()) {
      return new Step(
          new ModelState(at, logIdentity, roster, head),
          List.of(new AppendOutcome.Conflict(List.of())));
    }
    return new Step(
        new ModelState(at, logIdentity, changed(append.getEventsList()), head + 1),
        appended(head + 1));
  }

  private static List<AppendOutcome> appended(long position) {
    return List.of(new AppendOutcome.Appended(position, position, List.of(), 0, false));
  }

  private Roster changed(List<NewEvent> events) {
    Map<String, RosterEntry> entries = new LinkedHashMap<>();
    roster.getEntriesList().forEach(entry -> entries.put(entry.getId(), entry));
    for (NewEvent event : events) {
      JsonNode data;
      data = JSON.readTree(event.getData().toStringUtf8());
      entries.put(
          event.getKey(),
          RosterEntry.newBuilder()
              .setId(event.getKey())
              .setPeerAddress(data.path("peerAddress").asString())
              .setClientAddress(data.path("clientAddress").asString())
              .setBelonging(TYPES.get(event.getType()))
              .build());
    }
    return Roster.newBuilder()
        .setVersion(roster.getVersion() + events.size())
        .addAllEntries(entries.values())
        .build();
  }
}
