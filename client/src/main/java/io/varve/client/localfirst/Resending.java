package io.varve.client.localfirst;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.json.EventJson;
import io.varve.client.localfirst.BufferStore.Committed;
import io.varve.shaded.h2.mvstore.Cursor;
import io.varve.sources.SystemSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Decides what becomes of the local events that a log with a new identity lacks. It must see the
 * pulled events before they are discarded. Store thread only.
 */
final class Resending {
  static final LocalProblem CUT =
      new LocalProblem("CUT_BY_RESTORE", "the log was restored to a point before this event");
  static final LocalProblem SUPERSEDED =
      new LocalProblem(
          "SUPERSEDED", "a restore has lost this event, and its key had a newer event before that");

  /** An event that is not resent, but offered to the application. */
  record Withheld(NewEvent event, LocalProblem problem) {}

  /** The events to queue, in order. */
  final List<String> queued = new ArrayList<>();

  final List<Withheld> withheld = new ArrayList<>();

  /** How many events had committed, and are neither in the log nor here. */
  final long lost;

  private final BufferStore store;
  private final BufferIdentity identity;

  /**
   * @param buffers by buffer id
   */
  Resending(BufferStore store, BufferIdentity identity, Map<String, RestoredBuffer> buffers) {
    this.store = store;
    this.identity = identity;
    RestoredBuffer current = Objects.requireNonNull(buffers.get(identity.bufferId()));
    TreeMap<Long, Committed> committed = new TreeMap<>(store.committed());
    if (current.isCut()) {
      store.sources().values().forEach(source -> addPulled(source.number(), committed));
    }
    long lacking = identity.lastNumber() - current.keptThrough();
    for (Map.Entry<Long, Committed> entry : committed.entrySet()) {
      Committed event = entry.getValue();
      RestoredBuffer buffer = buffers.get(event.bufferId());
      if (buffer != null && event.number() > buffer.keptThrough()) {
        add(event.json(), entry.getKey(), buffer.isCut());
        lacking -= event.bufferId().equals(identity.bufferId()) ? 1 : 0;
      }
    }
    Cursor<Long, String> queue = store.queuedFrom(current.keptThrough() + 1);
    while (queue.hasNext()) {
      long number = queue.next();
      long seenAt = store.seenAt(number);
      lacking--;
      if (!queue.getValue().isEmpty()) {
        add(
            queue.getValue(),
            seenAt,
            current.isCut() && (seenAt > 0 || number <= current.through()));
      }
    }
    lost = Math.max(0, lacking) + buffers.values().stream().mapToLong(RestoredBuffer::lost).sum();
  }

  /** Adds the local events that were pulled back, and have left the queue. */
  private void addPulled(int source, Map<Long, Committed> committed) {
    store.states(
        source,
        (key, json) -> {
          Event event = EventJson.readRecorded(json);
          if (isOwn(event) && store.queued(event.clientSequence()).isEmpty()) {
            // The gateway adds the system tags.
            NewEvent appended =
                event.toNewEvent().toBuilder()
                    .tags(
                        event.tags().stream()
                            .filter(tag -> !tag.startsWith(SystemSource.PREFIX))
                            .toList())
                    .build();
            committed.put(
                event.position(),
                new Committed(
                    event.bufferId(), event.clientSequence(), EventJson.writeExactly(appended)));
          }
        });
  }

  /**
   * @param position at or before which it had committed; 0 if that is not known
   */
  private void add(String json, long position, boolean isCut) {
    NewEvent event = EventJson.read(json);
    if (isCut) {
      withheld.add(new Withheld(event, CUT));
    } else if (position > 0 && isSuperseded(event, position)) {
      withheld.add(new Withheld(event, SUPERSEDED));
    } else {
      queued.add(json);
    }
  }

  /** Whether the pulled state shows that another writer has overwritten or deleted the key. */
  private boolean isSuperseded(NewEvent own, long position) {
    BufferStore.Kept source = store.source(own.source()).orElse(null);
    if (own.key().isEmpty() || source == null) {
      return false;
    }
    List<Event> ofKey = new ArrayList<>();
    if (source.kind().equals(LatestFold.KIND)) {
      store.state(source.number(), own.key()).map(EventJson::readRecorded).ifPresent(ofKey::add);
      if (ofKey.isEmpty()) {
        return source.position() >= position && !own.tombstone();
      }
    } else {
      store.states(source.number(), (key, json) -> ofKey.add(EventJson.readRecorded(json)));
      ofKey.removeIf(event -> !event.key().equals(own.key()));
    }
    return ofKey.stream().anyMatch(event -> event.position() >= position && !isOwn(event));
  }

  private boolean isOwn(Event event) {
    return event.clientId().equals(identity.clientId())
        && event.bufferId().equals(identity.bufferId());
  }
}
