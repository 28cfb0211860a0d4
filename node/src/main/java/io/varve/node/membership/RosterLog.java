package io.varve.node.membership;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.StoreCore;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Map;

/**
 * The membership as it stands in the log: one event for each change in the source {@link #SOURCE},
 * keyed by the member's id. So it is as durable, ordered and visible as everything else.
 */
public final class RosterLog {

  public static final String SOURCE = OwnSource.MEMBERS.source();

  private static final Map<String, Belonging> TYPES =
      Map.of(
          "MemberAdded", Belonging.BELONGING_VOTER,
          "ListenerAdded", Belonging.BELONGING_LISTENER,
          "MemberRemoved", Belonging.BELONGING_REMOVED);

  private static final int MANY = 10_000;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final SecureRandom RANDOM = new SecureRandom();

  private RosterLog() {}

  /** What a node has applied of it. */
  public static Roster read(LogReader reader) {
    long version = reader.version(SOURCE);
    Roster.Builder roster = Roster.newBuilder().setVersion(version);
    if (version > 0) {
      LatestPage page = reader.latest(SOURCE, "", "", MANY, Long.MAX_VALUE);
      // Others may have written there before it was kept for the cluster.
      page.events().stream()
          .filter(event -> TYPES.containsKey(event.type()))
          .forEach(event -> roster.addEntries(entry(event)));
    }
    return roster.build();
  }

  private static RosterEntry entry(StoredEvent event) {
    try {
      JsonNode data = JSON.readTree(event.data().newInput());
      return RosterEntry.newBuilder()
          .setId(event.key())
          .setPeerAddress(data.path("peerAddress").asText())
          .setClientAddress(data.path("clientAddress").asText())
          .setBelonging(TYPES.getOrDefault(event.type(), Belonging.BELONGING_UNSPECIFIED))
          .build();
    } catch (IOException e) {
      throw new IllegalStateException("position " + event.position() + " is no membership", e);
    }
  }

  /**
   * The command that notes changes.
   *
   * @param version how often the membership must have been changed before
   */
  static Command change(long version, Collection<RosterEntry> entries, Instant now) {
    Append.Builder append =
        Append.newBuilder()
            .addConditions(
                Condition.newBuilder()
                    .setExpectedVersion(
                        ExpectedVersion.newBuilder().setSource(SOURCE).setExactly(version)));
    entries.forEach(entry -> append.addEvents(event(entry)));
    return command(append, now);
  }

  /** An append of the cluster's own as a command. */
  public static Command command(Append.Builder append, Instant now) {
    byte[] salt = new byte[16];
    RANDOM.nextBytes(salt);
    return Command.newBuilder()
        .setFormat(StoreCore.COMMAND_FORMAT)
        .setAppendBatch(
            AppendBatch.newBuilder()
                .setRecordedMicros(ChronoUnit.MICROS.between(Instant.EPOCH, now))
                .setSaltSeed(UnsafeByteOperations.unsafeWrap(salt))
                .addAppends(append))
        .build();
  }

  /** The event that notes who a node is to the cluster. */
  public static NewEvent event(RosterEntry entry) {
    String type =
        TYPES.entrySet().stream()
            .filter(known -> known.getValue() == entry.getBelonging())
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseThrow();
    String data =
        JSON.createObjectNode()
            .put("peerAddress", entry.getPeerAddress())
            .put("clientAddress", entry.getClientAddress())
            .toString();
    return NewEvent.newBuilder()
        .setSource(SOURCE)
        .setType(type)
        .setKey(entry.getId())
        .setContentType("application/json")
        .setData(ByteString.copyFromUtf8(data))
        .build();
  }
}
