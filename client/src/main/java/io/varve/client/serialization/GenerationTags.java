package io.varve.client.serialization;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Compares a filter's tags with those that each generation of an event type declares. */
final class GenerationTags {
  private GenerationTags() {}

  /** See {@link EventTypes#generationMissedBy}. */
  static Optional<String> missedBy(Filter filter, EventTypes types) {
    for (String type : types.names()) {
      List<Class<?>> generations =
          IntStream.rangeClosed(1, types.newest(type))
              .mapToObj(generation -> types.classOf(new EventTypeId(type, generation)))
              .<Class<?>>flatMap(Optional::stream)
              .toList();
      if (generations.size() > 1) {
        Optional<String> missed = missedBy(selecting(filter, type, types), generations);
        if (missed.isPresent()) {
          return missed;
        }
      }
    }
    return Optional.empty();
  }

  private static List<FilterItem> selecting(Filter filter, String type, EventTypes types) {
    return filter.anyOf().stream()
        .filter(
            item ->
                item.types().isEmpty()
                    || item.types().stream().map(types::currentName).anyMatch(type::equals))
        .toList();
  }

  private static Optional<String> missedBy(List<FilterItem> items, List<Class<?>> generations) {
    Set<String> declared =
        generations.stream()
            .flatMap(generation -> DeclaredTags.names(generation).stream())
            .collect(Collectors.toSet());
    // An item with none of these tags is meant for other events, unless it names this type.
    List<List<String>> needed =
        items.stream()
            .filter(item -> !item.types().isEmpty() || !tagNames(item, declared).isEmpty())
            .map(item -> tagNames(item, declared))
            .toList();
    for (Class<?> generation : generations) {
      Set<String> own = DeclaredTags.names(generation);
      if (!needed.isEmpty() && needed.stream().noneMatch(own::containsAll)) {
        String tag =
            needed.get(0).stream().filter(name -> !own.contains(name)).findFirst().orElseThrow();
        return Optional.of(
            ("the filter selects events by the tag '%s', which their generation %s does not declare."
                    + " Stored events keep their tags: if those have it, declare it there as"
                    + " @EventTag(\"%s\"); otherwise add their own tag to the filter, or use a field"
                    + " index")
                .formatted(tag, generation.getName(), tag));
      }
    }
    return Optional.empty();
  }

  private static List<String> tagNames(FilterItem item, Set<String> declared) {
    return declared.stream()
        .filter(name -> item.tags().stream().anyMatch(tag -> tag.startsWith(name + ":")))
        .sorted()
        .toList();
  }
}
