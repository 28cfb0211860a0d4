package io.varve.client.serialization;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Compares a filter's tags with those that the classes of a fold declare. */
final class MissedTags {
  private final Filter filter;
  private final EventTypes types;

  MissedTags(Filter filter, EventTypes types) {
    this.filter = filter;
    this.types = types;
  }

  /** See {@link EventTypes#missedBy}. */
  Optional<String> find(Class<?> events) {
    List<Class<?>> folded =
        types.classes().stream()
            .filter(events::isAssignableFrom)
            .sorted(Comparator.comparing(Class::getName))
            .toList();
    return folded.stream()
        .flatMap(
            type ->
                inGenerations(type)
                    .or(() -> events == Object.class ? Optional.empty() : amongOthers(type, folded))
                    .stream())
        .findFirst();
  }

  private Optional<String> inGenerations(Class<?> type) {
    String name = types.idOf(type).name();
    if (types.newest(name) == 1) {
      return Optional.empty();
    }
    List<Class<?>> generations =
        types.classes().stream().filter(one -> types.idOf(one).name().equals(name)).toList();
    Set<String> declared = declaredBy(generations);
    // An item with none of these tags is meant for other events, unless it names this type.
    List<FilterItem> items =
        admitting(type).stream()
            .filter(item -> !item.types().isEmpty() || !tagNames(item, declared).isEmpty())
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

  private Optional<String> amongOthers(Class<?> type, List<Class<?>> folded) {
    return lackedBy(type, admitting(type), declaredBy(folded))
        .map(
            tag ->
                ("the aggregate folds %s, but the filter selects events by the tag '%s', which that"
                        + " class does not declare: add @EventTag(\"%2$s\") to it, or load an"
                        + " aggregate of only the tagged classes")
                    .formatted(type.getName(), tag));
  }

  private List<FilterItem> admitting(Class<?> type) {
    String name = types.idOf(type).name();
    return filter.anyOf().stream()
        .filter(
            item ->
                item.types().isEmpty()
                    || item.types().stream().map(types::currentName).anyMatch(name::equals))
        .toList();
  }

  /** Returns a tag that a class lacks, if each of the items needs a declared tag that it lacks. */
  private static Optional<String> lackedBy(
      Class<?> type, List<FilterItem> items, Set<String> declared) {
    Set<String> own = DeclaredTags.names(type);
    List<List<String>> needed = items.stream().map(item -> tagNames(item, declared)).toList();
    return needed.stream().anyMatch(own::containsAll)
        ? Optional.empty()
        : needed.stream().flatMap(List::stream).filter(tag -> !own.contains(tag)).findFirst();
  }

  private static Set<String> declaredBy(List<Class<?>> classes) {
    return classes.stream()
        .flatMap(type -> DeclaredTags.names(type).stream())
        .collect(Collectors.toSet());
  }

  private static List<String> tagNames(FilterItem item, Set<String> declared) {
    return declared.stream()
        .filter(name -> item.tags().stream().anyMatch(tag -> tag.startsWith(name + ":")))
        .sorted()
        .toList();
  }
}
