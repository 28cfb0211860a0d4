package io.varve.node.read;

import io.varve.proto.v1.Filter;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterMatcher;
import java.util.List;
import java.util.Set;

/** Which events a stream is about. */
sealed interface Selection {

  /**
   * Walks them in the store, from a position on (inclusive); those that are {@linkplain #leavesOut
   * left out} too.
   */
  EventCursor open(LogReader reader, long fromPosition, Direction direction);

  /** Whether an event is one of them. */
  boolean includes(StoredEvent event);

  /** Whether an event that the cursor walks is none of them after all. */
  default boolean leavesOut(StoredEvent event) {
    return false;
  }

  /** Every event. */
  record WholeLog() implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return reader.log(fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return true;
    }
  }

  /** Those of one source. */
  record OneSource(String source) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      // Versions rise with positions.
      if (direction == Direction.FORWARD) {
        long before = VersionSearch.versionsBefore(reader, source, fromPosition);
        return reader.source(source, before + 1, direction);
      }
      return reader.source(
          source, VersionSearch.versionsUpTo(reader, source, fromPosition), direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return event.source().equals(source);
    }
  }

  /** Those a filter matches. */
  record Matching(Filter filter, FilterMatcher matcher) implements Selection {
    Matching(Filter filter) {
      this(filter, new FilterMatcher(filter));
    }

    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return reader.filter(filter, fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return matcher.matches(event);
    }
  }

  /**
   * Those of another selection, but none of some types. There is no list of what has not a type, so
   * they are walked and left out.
   */
  record AllBut(Selection of, Set<String> types) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return of.open(reader, fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return !leavesOut(event) && of.includes(event);
    }

    @Override
    public boolean leavesOut(StoredEvent event) {
      return types.contains(event.type());
    }
  }

  /** Those of another selection whose source begins with one of some prefixes. */
  record Under(Selection of, List<String> prefixes) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      return of.open(reader, fromPosition, direction);
    }

    @Override
    public boolean includes(StoredEvent event) {
      return !leavesOut(event) && of.includes(event);
    }

    @Override
    public boolean leavesOut(StoredEvent event) {
      return of.leavesOut(event) || prefixes.stream().noneMatch(event.source()::startsWith);
    }
  }
}
