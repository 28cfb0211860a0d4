package io.varve.client.internal.aggregates;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.Warnings;
import io.varve.client.serialization.EventCodec;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Warns of a load by a tag that was declared after events were stored. It reads each type's oldest
 * event once per log. Thread-safe.
 */
final class StoredTagCheck {
  /** The logs of many tenants usually have the same history of releases. */
  private static final int MAX_CHECKS = 1_000;

  private record Tagged(String type, String tagName) {}

  private record Check(String log, Tagged tagged) {}

  private final EventCodec codec;
  private final List<Tagged> declared;
  private final Set<Check> checked = ConcurrentHashMap.newKeySet();
  private final Set<Tagged> reported = ConcurrentHashMap.newKeySet();

  /** Prepares the checks for the registered classes of the type that an aggregate folds. */
  StoredTagCheck(EventCodec codec, Class<?> events) {
    this.codec = codec;
    this.declared =
        codec.types().classes().stream()
            .filter(events::isAssignableFrom)
            .flatMap(type ->
                codec.types().tagNames(type).stream()
                    .map(tag -> new Tagged(codec.types().idOf(type).name(), tag)))
            .distinct()
            .toList();
  }

  void run(VarveClient client, Filter filter) {
    for (Tagged tagged : declared) {
      if (checked.size() < MAX_CHECKS
          && filter.anyOf().stream().anyMatch(item -> selects(item, tagged))
          && checked.add(new Check(client.logName(), tagged))) {
        try {
          oldest(client, tagged.type)
              .filter(event -> lacks(event, tagged.tagName) && reported.add(tagged))
              .ifPresent(event -> warn(client, event, tagged));
        } catch (RuntimeException e) {
          // The load has succeeded, and may have rights to fewer sources than this read needs.
          StateLoader.LOG.debug("cannot check the tags of the oldest {}", tagged.type, e);
        }
      }
    }
  }

  private static boolean selects(FilterItem item, Tagged tagged) {
    return (item.types().isEmpty() || item.types().contains(tagged.type))
        && item.tags().stream().anyMatch(tag -> tag.startsWith(tagged.tagName + ":"));
  }

  private Optional<Event> oldest(VarveClient client, String type) {
    Filter ofType = Filter.types(codec.types().storedNames(type).toArray(String[]::new));
    ReadOptions.Builder options = ReadOptions.builder().filter(ofType).tellMissing().limit(1);
    while (true) {
      try (EventStream events = client.read(options.build())) {
        Optional<Event> first = events.stream().findFirst();
        if (first.filter(Event::isMissing).isEmpty()) {
          return first;
        }
        options.fromPosition(first.get().position() + 1);
      }
    }
  }

  private boolean lacks(Event stored, String tagName) {
    return codec.value(stored).stream()
        .flatMap(value -> codec.encode(stored.source(), value).build().tags().stream())
        .anyMatch(tag -> tag.startsWith(tagName + ":") && !stored.tags().contains(tag));
  }

  private static void warn(VarveClient client, Event event, Tagged tagged) {
    Warnings.warn(
        StateLoader.LOG,
        "A load by the tag '{}' misses stored events: the {} at position {} of the log '{}' lacks that tag, although its class now declares it. Select these events by a field index instead",
        tagged.tagName,
        Printable.line(event.type()),
        event.position(),
        Printable.line(client.logName()));
  }
}
