package io.varve.client.internal;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import io.varve.client.PersonalFields.Mark;
import io.varve.sources.TimerRecords;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Builds the narrowest filters that miss no marked event of some subjects. They use no tags, since
 * nothing shows that every older event has a tag.
 */
final class SubjectFilter {
  private static final int MAX_ITEMS = 1_024;
  private static final int MAX_TYPES = 64;

  private SubjectFilter() {}

  /** Selects each type by source, by an index of its subject, or else entirely. */
  static Filter ofEvents(List<Mark> marks, Set<String> subjects, List<IndexStatus> indexes) {
    Set<String> bySource = new TreeSet<>();
    Map<String, Set<String>> byIndex = new TreeMap<>();
    Set<String> scanned = new TreeSet<>();
    for (Mark mark : marks) {
      if (mark.subjectPointers().isEmpty()) {
        bySource.addAll(mark.types());
      }
      for (String pointer : mark.subjectPointers()) {
        for (String type : mark.types()) {
          completeIndex(indexes, pointer, type)
              .map(name -> byIndex.computeIfAbsent(name, any -> new TreeSet<>()))
              .orElse(scanned)
              .add(type);
        }
      }
    }
    List<FilterItem> items = new ArrayList<>(items(scanned, FilterItem::builder));
    for (String subject : subjects) {
      items.addAll(items(bySource, () -> FilterItem.builder().source(subject)));
      byIndex.forEach((index, types) ->
          items.addAll(items(types, () -> FilterItem.builder().field(index, subject))));
      if (items.size() > MAX_ITEMS) {
        return new Filter(items(types(marks), FilterItem::builder));
      }
    }
    return new Filter(items);
  }

  /** Selects the records that set timers, which no index covers. */
  static Filter ofTimers(List<Mark> marks, Set<String> subjects) {
    if (needsIndexes(marks)
        || subjects.size() > MAX_ITEMS
        || subjects.stream().anyMatch(SubjectFilter::isTooLongForTimers)) {
      return Filter.types(TimerRecords.SET);
    }
    return new Filter(
        subjects.stream()
            .map(subject -> FilterItem.builder().source(TimerRecords.SOURCES + subject))
            .map(item -> item.types(TimerRecords.SET).build())
            .toList());
  }

  static boolean needsIndexes(List<Mark> marks) {
    return marks.stream().anyMatch(mark -> !mark.subjectPointers().isEmpty());
  }

  static Set<String> types(List<Mark> marks) {
    Set<String> types = new TreeSet<>();
    marks.forEach(mark -> types.addAll(mark.types()));
    return types;
  }

  private static boolean isTooLongForTimers(String source) {
    return source.getBytes(StandardCharsets.UTF_8).length > TimerRecords.MAX_OWNER_BYTES;
  }

  private static Optional<String> completeIndex(
      List<IndexStatus> indexes, String pointer, String type) {
    return indexes.stream()
        .filter(index -> index.state() == IndexStatus.State.READY && index.unindexableEvents() == 0)
        .filter(index ->
            index.definition().fields().stream().anyMatch(field -> has(field, pointer, type)))
        .map(IndexStatus::name)
        .findFirst();
  }

  private static boolean has(Index.Field field, String pointer, String type) {
    return field.place() == Index.Place.DATA
        && field.pointer().equals(pointer)
        && (field.types().isEmpty() || field.types().contains(type));
  }

  private static List<FilterItem> items(Set<String> types, Supplier<FilterItem.Builder> labels) {
    List<String> all = List.copyOf(types);
    List<FilterItem> items = new ArrayList<>();
    for (int from = 0; from < all.size(); from += MAX_TYPES) {
      items.add(
          labels.get().types(all.subList(from, Math.min(all.size(), from + MAX_TYPES))).build());
    }
    return items;
  }
}
