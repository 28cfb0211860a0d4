package io.varve.client.internal;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.FailedPreconditionException;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.sources.SystemSource;
import io.varve.sources.TimerRecords;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Refuses an erasure whose selection has changed its meaning since the position of its preview. */
final class PreviewedSelection {
  private final VarveClient client;
  private final long upToPosition;

  /** Creates the checks, which pass for {@link Long#MAX_VALUE}. */
  PreviewedSelection(VarveClient client, long upToPosition) {
    this.client = client;
    this.upToPosition = upToPosition;
  }

  /** A later index of the same name may list other events. */
  void requireSameIndexes(Set<String> names) {
    firstLater(SystemSource.INDEXES.source(), drop -> names.contains(drop.key()))
        .ifPresent(drop -> {
          throw refusal("the index \"" + drop.key() + "\" was dropped");
        });
  }

  /** Erasing the record of a timer that has fired would leave its event. */
  void requireNotFired(Event selected) {
    if (selected.type().equals(TimerRecords.SET)) {
      firstLater(selected.source(), record -> record.key().equals(selected.key()))
          .filter(record -> record.type().equals(TimerRecords.FIRED))
          .ifPresent(fired -> {
            throw refusal(
                "a selected timer has fired its event at position " + (fired.position() + 1));
          });
    }
  }

  private Optional<Event> firstLater(String source, Predicate<Event> matches) {
    if (upToPosition == Long.MAX_VALUE) {
      return Optional.empty();
    }
    ReadOptions later =
        ReadOptions.builder().source(source).fromPosition(upToPosition + 1).tellMissing().build();
    try (EventStream events = client.read(later)) {
      return events.stream().filter(matches).findFirst();
    }
  }

  private static FailedPreconditionException refusal(String change) {
    return new FailedPreconditionException(
        "since the preview, " + change + ": preview the erasure again");
  }
}
