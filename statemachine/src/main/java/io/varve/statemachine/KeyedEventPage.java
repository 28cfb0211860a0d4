package io.varve.statemachine;

import java.util.List;
import java.util.Optional;

/**
 * A page of the newest events of a source's keys.
 *
 * @param events the newest event of each key, in UTF-8 byte order of the keys. Tombstones are
 *     omitted, so an empty page need not be the last
 * @param lastKey the key after which the next page starts; empty on the last page
 */
public record KeyedEventPage(List<StoredEvent> events, Optional<String> lastKey) {
  public KeyedEventPage {
    events = List.copyOf(events);
  }
}
