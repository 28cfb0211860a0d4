package io.varve.node.read;

import io.varve.proto.v1.Filter;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StandIns;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterMatcher;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/** Which events a stream is about. */
public sealed interface Selection {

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

  /** Those of one source, from a version on. */
  record OneSource(String source, long leastVersion) implements Selection {
    @Override
    public EventCursor open(LogReader reader, long fromPosition, Direction direction) {
      long version = reader.versionAt(source, fromPosition, direction);
      return reader.source(source, Math.max(leastVersion, version), direction);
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
      return types.contains(event.type()) && !event.isMissing();
    }
  }

  /** Those of another selection whose source begins with one of some prefixes. */
  record Under(Selection of, List<String> prefixes, LongSupplier newestExpired)
      implements Selection {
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
      if (event.isMissing()) {
        return newestExpired.getAsLong() < StandIns.firstPosition(event);
      }
      return of.leavesOut(event) || prefixes.stream().noneMatch(event.source()::startsWith);
    }
  }
}
