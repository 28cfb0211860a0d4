package io.varve.node.groups;

import com.google.protobuf.ByteString;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.Intents;
import io.varve.sources.SystemType;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;

/** Refuses intents that an operator skips, so that their devices do not wait forever. */
final class SkippedIntents {
  private SkippedIntents() {}

  /** Appends a refusal for each intent in the version range that has no verdict. */
  static void refuse(
      LeaderContext leader, String logName, LogReader log, String source, long from, long to) {
    try (EventCursor cursor = log.source(source, from, LogReader.Direction.FORWARD)) {
      for (Optional<StoredEvent> next = cursor.next();
          next.isPresent() && next.get().version() <= to;
          next = cursor.next()) {
        StoredEvent intent = next.get();
        if (intent.isErased() || !SystemType.isSystem(intent.type())) {
          leader.replicate(CommandFactory.append(logName, refusal(log, intent), leader.now()));
        }
      }
    }
  }

  private static Append.Builder refusal(LogReader log, StoredEvent intent) {
    String verdicts = Intents.verdictSource(intent.source());
    boolean hasOwnId = !intent.id().isEmpty() && log.newestOfKey(verdicts, intent.id()) == 0;
    return Append.newBuilder()
        .setReaction(Intents.reaction(intent.source(), intent.version()))
        .addEvents(
            NewEvent.newBuilder()
                .setSource(verdicts)
                .setType(Intents.REFUSED)
                // Erasing a user then finds the verdict too.
                .addAllTags(
                    intent.tags().stream().filter(tag -> tag.startsWith(Intents.USER_TAG)).toList())
                .setKey(hasOwnId ? intent.id() : Intents.keyAt(intent.position()))
                .setData(
                    ByteString.copyFromUtf8(
                        "{\"intentPosition\":"
                            + intent.position()
                            + ",\"reason\":\"skipped by an operator\"}")));
  }
}
