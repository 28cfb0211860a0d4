package io.varve.node.read;

import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Optional;

/** The newest events of a log, for a subscription that is near its head. */
interface RecentEvents {

  /**
   * The events after a position, up to the head.
   *
   * @param max at most this many, from the oldest on
   * @return empty if the position is too far behind: then a cursor must read them
   */
  Optional<List<StoredEvent>> after(long position, int max);

  /** Returns an uncached implementation that reads the store on each call. */
  static RecentEvents of(LogReader reader, int maxBytes) {
    return (position, max) -> {
      long behind = reader.head() - position;
      if (behind > max) {
        return Optional.empty();
      }
      ServerStream.Batch batch = new ServerStream.Batch(max, maxBytes, false);
      if (behind > 0) {
        try (EventCursor cursor = reader.log(position + 1, LogReader.Direction.FORWARD)) {
          for (long left = behind; left > 0 && !batch.isFull(); left--) {
            StoredEvent event = cursor.next().orElseThrow();
            if (event.isMissing()) {
              return Optional.empty();
            }
            batch.add(event);
          }
        }
      }
      return Optional.of(batch.events());
    };
  }
}
