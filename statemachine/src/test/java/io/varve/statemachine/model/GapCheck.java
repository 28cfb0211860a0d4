package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.TestLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the gap markers of a log, or of a copy that may end earlier, with the model. */
final class GapCheck {
  private final LogModel model;
  private final LogReader reader;

  GapCheck(LogModel model, LogReader reader) {
    this.model = model;
    this.reader = reader;
  }

  void check(Filter filter, long from) {
    List<FilterItem> items = ModelIndexes.unwrap(filter).getAnyOfList();
    List<Long> lost =
        expired()
            .filter(event -> items.stream().anyMatch(item -> model.matches(item, event)))
            .map(StoredEvent::position)
            .filter(position -> position <= reader.head())
            .toList();
    for (Direction direction : Direction.values()) {
      requireMarkerBeforePassing(lost, filter, from, direction);
    }
    if (!lost.isEmpty()) {
      requireMarkerBeforePassing(lost, filter, lost.get(lost.size() - 1), Direction.FORWARD);
    }
    long allowed = items.stream().mapToLong(this::newestAllowedGap).max().orElseThrow();
    assertThat(TestLog.events(reader.filter(filter, allowed + 1, Direction.FORWARD)))
        .as("false gap of %s after %d", filter, allowed)
        .noneMatch(StoredEvent::isMissing);
  }

  private void requireMarkerBeforePassing(
      List<Long> lost, Filter filter, long from, Direction direction) {
    List<StoredEvent> read = TestLog.events(reader.filter(filter, from, direction));
    long sign = direction.step();
    assertThat(read.stream().map(event -> sign * event.position()))
        .isSorted()
        .doesNotHaveDuplicates();
    lost.stream()
        .mapToLong(position -> sign * position)
        .filter(at -> at >= sign * from)
        .min()
        .ifPresent(first ->
            assertThat(
                    read.stream()
                        .filter(event -> event.isMissing() || sign * event.position() > first)
                        .findFirst()
                        .map(StoredEvent::isMissing))
                .as("missed gap of %s at %d", filter, sign * first)
                .contains(true));
  }

  /** Each label and field of an item rules out the positions after its own newest gap. */
  private long newestAllowedGap(FilterItem item) {
    List<Predicate<StoredEvent>> labels = new ArrayList<>();
    if (!item.getStreamType().isEmpty()) {
      labels.add(event -> !event.streamType().isEmpty());
    }
    if (!item.getStreamId().isEmpty()) {
      labels.add(event -> !event.streamId().isEmpty());
    }
    for (String tag : item.getTagsList()) {
      labels.add(
          event -> event.tags().stream().map(GapCheck::nameOf).anyMatch(nameOf(tag)::equals));
    }
    labels.replaceAll(label -> label.or(event -> model.hasExpiredUnmarked(event.position())));
    item.getFieldsList()
        .forEach(field -> labels.add(event -> model.indexes().isGap(field.getIndex(), event)));
    boolean countsSystem =
        item.getTypesCount() + item.getFieldsCount() > 0 || !item.getSourceType().isEmpty();
    return labels.stream()
        .mapToLong(label ->
            expired()
                .filter(event -> countsSystem || !event.source().startsWith("_varve/"))
                .filter(label)
                .mapToLong(StoredEvent::position)
                .max()
                .orElse(0))
        .min()
        .orElse(model.head());
  }

  private static String nameOf(String tag) {
    return tag.contains(":") ? tag.split(":", 2)[0] : "";
  }

  private Stream<StoredEvent> expired() {
    return model.events().stream().filter(event -> model.hasExpired(event.position()));
  }
}
