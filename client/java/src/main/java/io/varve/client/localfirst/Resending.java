package io.varve.client.localfirst;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.client.localfirst.BufferStore.Committed;
import io.varve.client.localfirst.BufferStore.Invalid;
import io.varve.client.localfirst.BufferStore.SentAs;
import io.varve.shaded.h2.mvstore.Cursor;
import io.varve.sources.SystemSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides what becomes of the local events that a log with a new identity lacks. It must see the
 * pulled events before they are discarded. Store thread only.
 */
final class Resending {
  static final LocalProblem CUT =
      new LocalProblem("CUT_BY_RESTORE", "the log was restored to a point before this event");
  private static final LocalProblem SUPERSEDED =
      new LocalProblem(
          "SUPERSEDED", "a restore has lost this event, and its key had a newer event before that");

  /** The events to queue, in order. */
  final List<String> queued = new ArrayList<>();

  /** The events that are not resent, but offered to the application. */
  final List<Invalid> withheld = new ArrayList<>();

  /**
   * The sequence numbers of those that an earlier restore has removed, and this one brought back.
   */
  final List<Long> backInLog = new ArrayList<>();

  /** How many events had committed, and are neither in the log nor here. */
  final long lost;

  /** By source and key, the position of another writer's newest pulled event. */
  private final Map<List<String>, Long> overwrittenAt = new HashMap<>();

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
    store.sources().values().forEach(source -> addPulled(source.number(), committed));
    for (Invalid invalid : store.invalid()) {
      invalid
          .sentAs()
          .filter(sent ->
              sent.number() <= Objects.requireNonNull(buffers.get(sent.bufferId())).keptThrough())
          .ifPresent(sent -> backInLog.add(invalid.rejected().clientSequence()));
    }
    long lacking = identity.lastNumber() - current.keptThrough();
    for (Map.Entry<Long, Committed> entry : committed.entrySet()) {
      Committed event = entry.getValue();
      RestoredBuffer buffer = buffers.get(event.bufferId());
      if (buffer != null
          && event.number() > buffer.keptThrough()
          && !buffer.voids().contains(event.number())) {
        add(event, entry.getKey(), buffer.isCut());
        lacking -= event.bufferId().equals(identity.bufferId()) ? 1 : 0;
      }
    }
    Cursor<Long, String> queue = store.queuedFrom(current.keptThrough() + 1);
    while (queue.hasNext()) {
      long number = queue.next();
      long seenAt = store.seenAt(number);
      lacking--;
      if (!queue.getValue().isEmpty() && !current.voids().contains(number)) {
        add(
            new Committed(identity.bufferId(), number, queue.getValue()),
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
          if (!isOwn(event)) {
            overwrittenAt.merge(List.of(event.source(), event.key()), event.position(), Math::max);
          } else if (store.queued(event.clientSequence()).isEmpty()) {
            // The gateway adds the system tags.
            NewEvent appended =
                event.toNewEvent().toBuilder()
                    .clearTags()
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
  private void add(Committed own, long position, boolean isCut) {
    NewEvent event = EventJson.read(own.json());
    if (isCut || (position > 0 && isSuperseded(event, position))) {
      withheld.add(
          new Invalid(
              new RejectedEvent(own.number(), event, isCut ? CUT : SUPERSEDED),
              !isCut,
              Optional.of(new SentAs(own.bufferId(), own.number()))));
    } else {
      queued.add(own.json());
    }
  }

  /** Whether the pulled state shows that another writer has overwritten or deleted the key. */
  private boolean isSuperseded(NewEvent own, long position) {
    // The default state keeps no tombstones, so a deletion shows only in that the key is missing.
    boolean isDeleted =
        !own.tombstone()
            && store
                .source(own.source())
                .filter(source ->
                    source.kind().equals(LatestFold.KIND) && source.position() >= position)
                .filter(source -> store.state(source.number(), own.key()).isEmpty())
                .isPresent();
    return !own.key().isEmpty()
        && (isDeleted
            || overwrittenAt.getOrDefault(List.of(own.source(), own.key()), 0L) >= position);
  }

  private boolean isOwn(Event event) {
    return event.clientId().equals(identity.clientId())
        && event.bufferId().equals(identity.bufferId());
  }
}
