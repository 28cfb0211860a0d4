package io.varve.statemachine.model;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.FieldMatch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexState;
import io.varve.proto.v1.IndexStatus;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The model's field indexes: their definitions and progress. Every answer comes from a scan. */
final class ModelIndexes {
  static final String SOURCE = "_varve/indexes";

  /**
   * @param total the head when its build or drop began
   * @param cursor it covers the events above this position
   */
  private record Index(IndexDefinition definition, boolean dropped, long total, long cursor) {
    long remaining() {
      return dropped ? total - cursor : cursor;
    }
  }

  private final LogModel log;
  private final List<Index> all = new ArrayList<>();

  /** By name, the positions that expired at level 8 while the current index was ready. */
  private final SetMultimap<String, Long> marked = HashMultimap.create();

  ModelIndexes(LogModel log) {
    this.log = log;
  }

  void copyFrom(ModelIndexes other) {
    all.addAll(other.all);
    marked.putAll(other.marked);
  }

  void markExpired(long position) {
    all.stream()
        .filter(index -> !index.dropped && index.cursor == 0)
        .forEach(index -> marked.put(index.definition.getName(), position));
  }

  /** Whether an expired event is a gap for reads through an index. */
  boolean isGap(String name, StoredEvent expired) {
    return isGap(named(name).orElseThrow(), expired);
  }

  private boolean isGap(Index index, StoredEvent expired) {
    if (!index.dropped && marked.containsEntry(index.definition.getName(), expired.position())) {
      ModelValues found = ModelValues.of(index.definition, expired);
      return !found.values().isEmpty() || found.unindexable();
    }
    return !expired.source().startsWith(ModelTimers.SOURCES)
        && index.definition.getFieldsList().stream()
            .anyMatch(field -> ModelValues.applies(field, expired.type()));
  }

  /** Returns the event that records a drop. */
  Optional<NewEvent> apply(ChangeIndexes command) {
    int max = command.getMaxEvents();
    switch (command.getChangeCase()) {
      case CREATE -> {
        if (named(command.getCreate().getName()).isEmpty() && all.size() < 16) {
          all.add(new Index(command.getCreate(), false, log.head(), log.head()));
          step(all.size() - 1, max);
        }
      }
      case DROP -> {
        return named(command.getDrop()).map(index -> drop(index, max));
      }
      case CHANGE_NOT_SET ->
          all.stream()
              .filter(index -> index.remaining() > 0)
              .min(Comparator.comparing(Index::dropped))
              .ifPresent(index -> step(all.indexOf(index), max));
    }
    return Optional.empty();
  }

  private NewEvent drop(Index index, int maxEvents) {
    marked.removeAll(index.definition.getName());
    int at = all.indexOf(index);
    all.set(at, new Index(index.definition, true, log.head(), index.cursor));
    step(at, maxEvents);
    return NewEvent.newBuilder()
        .setSource(SOURCE)
        .setType("_varve/IndexDropped")
        .setKey(index.definition.getName())
        .setData(ByteString.copyFromUtf8("{}"))
        .build();
  }

  /** A run of expired events counts as one. */
  private void step(int at, int maxEvents) {
    Index index = all.get(at);
    for (int read = 0; read < maxEvents && index.remaining() > 0; ) {
      index =
          new Index(
              index.definition,
              index.dropped,
              index.total,
              index.cursor + (index.dropped ? 1 : -1));
      read += log.hasExpired(index.cursor) && log.hasExpired(index.cursor + 1) ? 0 : 1;
    }
    all.set(at, index);
    all.removeIf(one -> one.dropped && one.remaining() == 0);
  }

  private Optional<Index> named(String name) {
    return all.stream()
        .filter(index -> !index.dropped && index.definition.getName().equals(name))
        .findAny();
  }

  static Filter unwrap(Filter filter) {
    return filter.hasWithFields() ? filter.getWithFields() : filter;
  }

  private static Stream<String> namesIn(Filter filter) {
    return unwrap(filter).getAnyOfList().stream()
        .flatMap(item -> item.getFieldsList().stream())
        .map(FieldMatch::getIndex);
  }

  boolean areReady(Filter filter) {
    return namesIn(filter)
        .allMatch(name -> named(name).filter(index -> index.cursor == 0).isPresent());
  }

  boolean matches(FieldMatch field, StoredEvent event) {
    return named(field.getIndex())
        .filter(index -> ModelValues.has(index.definition, event, field.getValue()))
        .isPresent();
  }

  /** Whether an event records the drop of an index that the scope's read may have used. */
  static boolean invalidates(StoredEvent event, ConcurrencyScope scope) {
    return scope.getAfter() > 0
        && event.source().equals(SOURCE)
        && namesIn(scope.getFilter()).anyMatch(event.key()::equals);
  }

  List<IndexStatus> statuses() {
    return all.stream().map(this::status).toList();
  }

  private IndexStatus status(Index index) {
    long indexed = 0;
    long newestExpired = 0;
    List<Long> unindexable = new ArrayList<>();
    for (StoredEvent event : log.events()) {
      long position = event.position();
      if (log.hasExpired(position)) {
        if (isGap(index, event)) {
          newestExpired = position;
        }
      } else if (position > index.cursor && (!index.dropped || position <= index.total)) {
        ModelValues found = ModelValues.of(index.definition, event);
        indexed += found.values().isEmpty() ? 0 : 1;
        if (found.unindexable()) {
          unindexable.add(0, position);
        }
      }
    }
    IndexState live =
        index.cursor > 0 ? IndexState.INDEX_STATE_BUILDING : IndexState.INDEX_STATE_READY;
    return IndexStatus.newBuilder()
        .setDefinition(index.definition)
        .setState(index.dropped ? IndexState.INDEX_STATE_DROPPING : live)
        .setRemainingPositions(index.remaining())
        .setTotalPositions(index.total)
        .setIndexedEvents(indexed)
        .setUnindexableEvents(unindexable.size())
        .addAllUnindexablePositions(unindexable.stream().limit(10).toList())
        .setNewestExpired(newestExpired)
        .build();
  }
}
