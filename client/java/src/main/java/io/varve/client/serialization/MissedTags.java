package io.varve.client.serialization;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.internal.util.LruMap;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Compares a filter's tags with those that the classes of a fold declare. Thread-safe. */
final class MissedTags {
  private static final int MAX_CACHED_FILTERS = 64;

  /** A filter's item without its tags' values, so that one result serves all of them. */
  private record Item(List<String> types, List<String> tagNames) {
    List<String> among(Set<String> names) {
      return tagNames.stream().filter(names::contains).toList();
    }
  }

  private final EventTypes types;
  private final Class<?> events;
  private final Set<String> allTags;
  private final Map<List<Item>, Optional<String>> results = LruMap.create(MAX_CACHED_FILTERS);

  /**
   * Prepares the checks of a fold.
   *
   * @param events the type that is folded; for {@code Object}, only generations are compared
   */
  MissedTags(EventTypes types, Class<?> events) {
    this.types = types;
    this.events = events;
    this.allTags = new TreeSet<>(declaredBy(types.classes()));
  }

  /** See {@link EventTypes#missedBy}. */
  Optional<String> by(Filter filter) {
    return results.computeIfAbsent(filter.anyOf().stream().map(this::item).toList(), this::find);
  }

  private Item item(FilterItem item) {
    return new Item(
        item.types(),
        allTags.stream()
            .filter(name -> item.tags().stream().anyMatch(tag -> tag.startsWith(name + ":")))
            .toList());
  }

  private Optional<String> find(List<Item> filter) {
    List<Class<?>> folded =
        types.classes().stream()
            .filter(events::isAssignableFrom)
            .sorted(Comparator.comparing(Class::getName))
            .toList();
    for (Class<?> type : folded) {
      List<Item> items = admitting(filter, type);
      Optional<String> missed =
          inGenerations(type, items)
              .or(() ->
                  events == Object.class ? Optional.empty() : amongOthers(type, items, folded));
      if (missed.isPresent()) {
        return missed;
      }
    }
    return Optional.empty();
  }

  private Optional<String> inGenerations(Class<?> type, List<Item> admitting) {
    String name = types.idOf(type).name();
    List<Class<?>> generations =
        types.classes().stream().filter(one -> types.idOf(one).name().equals(name)).toList();
    Set<String> declared = declaredBy(generations);
    // An item with none of these tags is meant for other events, unless it names this type.
    List<Item> items =
        admitting.stream()
            .filter(item -> !item.types().isEmpty() || !item.among(declared).isEmpty())
            .toList();
    for (Class<?> generation : generations) {
      Optional<String> tag = lackedBy(generation, items, declared);
      if (tag.isPresent()) {
        return Optional.of(
            ("the filter selects events by the tag '%s', which their generation %s does not declare."
                    + " If those events are stored with the tag, or never had such a value, declare"
                    + " @EventTag(\"%1$s\") in that class, on an Optional if necessary. Otherwise add"
                    + " their own tag to the filter, or use a field index")
                .formatted(tag.get(), generation.getName()));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> amongOthers(
      Class<?> type, List<Item> items, List<Class<?>> folded) {
    return lackedBy(type, items, declaredBy(folded))
        .map(tag ->
            ("the aggregate folds %s, but the filter selects events by the tag '%s', which that"
                    + " class does not declare: add @EventTag(\"%2$s\") to it, or load an"
                    + " aggregate of only the tagged classes")
                .formatted(type.getName(), tag));
  }

  private List<Item> admitting(List<Item> filter, Class<?> type) {
    String name = types.idOf(type).name();
    return filter.stream()
        .filter(item ->
            item.types().isEmpty()
                || item.types().stream().map(types::currentName).anyMatch(name::equals))
        .toList();
  }

  /** Returns a tag that a class lacks, if each of the items needs a declared tag that it lacks. */
  private static Optional<String> lackedBy(Class<?> type, List<Item> items, Set<String> declared) {
    Set<String> own = DeclaredTags.names(type);
    List<List<String>> needed = items.stream().map(item -> item.among(declared)).toList();
    return needed.stream().anyMatch(own::containsAll)
        ? Optional.empty()
        : needed.stream().flatMap(List::stream).filter(tag -> !own.contains(tag)).findFirst();
  }

  private static Set<String> declaredBy(Collection<Class<?>> classes) {
    return classes.stream()
        .flatMap(type -> DeclaredTags.names(type).stream())
        .collect(Collectors.toSet());
  }
}
