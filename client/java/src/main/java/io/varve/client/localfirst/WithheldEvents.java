package io.varve.client.localfirst;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.localfirst.BufferStore.Invalid;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the rejected events that a restore has removed in step with the log, so that a retry undoes
 * neither a newer value nor an erasure. Store thread only.
 */
final class WithheldEvents {
  private final BufferStore store;

  /** Their sequence numbers by source and key. Some may have been discarded or retried since. */
  private final Map<String, Map<String, List<Long>>> numbers = new HashMap<>();

  WithheldEvents(BufferStore store) {
    this.store = store;
    reload();
  }

  /** Call it when the buffer has been renumbered. */
  void reload() {
    numbers.clear();
    for (Invalid invalid : store.invalid()) {
      NewEvent event = invalid.rejected().event();
      if (invalid.sentAs().isPresent()) {
        numbers
            .computeIfAbsent(event.source(), source -> new HashMap<>())
            .computeIfAbsent(event.key(), key -> new ArrayList<>())
            .add(invalid.rejected().clientSequence());
      }
    }
  }

  void pulled(Event event) {
    Map<String, List<Long>> byKey = numbers.get(event.source());
    if (byKey != null && !event.key().isEmpty() && isAfterCut(event)) {
      byKey.getOrDefault(event.key(), List.of()).forEach(store::supersedeInvalid);
    }
  }

  /**
   * A notice cannot name events that the log lacks, so any later one covers those of its source.
   */
  void erased(ErasureNotice notice) {
    if (isAfterCut(notice.event())) {
      numbers
          .getOrDefault(notice.source(), Map.of())
          .values()
          .forEach(all -> all.forEach(store::removeInvalid));
    }
  }

  /** Superseded events outlast a notice, but are never sent again, so all lose the fields. */
  void eraseFields(String source, FieldEraser eraser) {
    for (Invalid one : store.invalid()) {
      RejectedEvent was = one.rejected();
      if (one.sentAs().isPresent() && one.superseded() && was.event().source().equals(source)) {
        RejectedEvent now =
            new RejectedEvent(was.clientSequence(), eraser.erase(was.event()), was.problem());
        store.putInvalid(new Invalid(now, true, one.sentAs()));
      }
    }
  }

  private boolean isAfterCut(Event event) {
    return event.position() > store.cutPosition().orElse(Long.MAX_VALUE);
  }
}
