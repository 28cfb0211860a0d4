package io.varve.node.simulation;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A model of the state machine for unconditional appends: each append id commits once. */
public final class ModelLog {

  private final List<String> events = new ArrayList<>();
  private final Map<ByteString, AppendOutcome.Appended> committed = new HashMap<>();

  /** Applies an entry and decides each of its appends. */
  List<AppendOutcome> apply(Command command) {
    List<AppendOutcome> outcomes = new ArrayList<>();
    for (Append append : command.getAppendBatch().getAppendsList()) {
      ByteString id = append.getAppendId().getId();
      AppendOutcome.Appended before = committed.get(id);
      if (before != null) {
        outcomes.add(
            new AppendOutcome.Appended(
                before.firstPosition(), before.lastPosition(), List.of(), 0, true));
        continue;
      }
      long first = events.size() + 1L;
      for (NewEvent event : append.getEventsList()) {
        events.add(event.getData().toStringUtf8());
      }
      AppendOutcome.Appended outcome =
          new AppendOutcome.Appended(first, events.size(), List.of(), 0, false);
      if (!id.isEmpty()) {
        committed.put(id, outcome);
      }
      outcomes.add(outcome);
    }
    return outcomes;
  }

  /** The data of all events, in order; the first has position 1. */
  public List<String> events() {
    return events;
  }
}
