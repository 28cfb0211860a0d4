package io.varve.statemachine.audit;

import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.OriginName;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** Looks up and caches the stored numbers of sources, labels and origins. */
final class Numbering {

  private final Recent<String> sources;
  private final Recent<Label> labels;
  private final Recent<OriginName> origins;

  Numbering(StoreContents contents) {
    this.sources = new Recent<>(contents::sourceNumber);
    this.labels = new Recent<>(contents::labelNumber);
    this.origins = new Recent<>(contents::originNumber);
  }

  /** A source's number; 0 if it has none. */
  long of(String source) {
    return sources.of(source);
  }

  /** A label's number; 0 if it has none. */
  long of(Label label) {
    return labels.of(label);
  }

  /** The number of an event's origin; 0 if it has none. */
  long originOf(StoredEvent event) {
    return origins.of(new OriginName(event.clientId(), event.bufferId()));
  }

  /** An LRU cache of numbers. */
  private static final class Recent<K> {
    private static final int BOUND = 65_536;

    private final Function<K, Long> lookup;
    private final Map<K, Long> numbers =
        new LinkedHashMap<>(16, 0.75f, true) {
          @Override
          protected boolean removeEldestEntry(Map.Entry<K, Long> eldest) {
            return size() > BOUND;
          }
        };

    Recent(Function<K, Long> lookup) {
      this.lookup = lookup;
    }

    long of(K name) {
      return numbers.computeIfAbsent(name, lookup);
    }
  }
}
