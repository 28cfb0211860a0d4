package io.varve.client.localfirst;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.client.localfirst.BufferStore.Committed;
import io.varve.client.localfirst.BufferStore.Kept;
import io.varve.shaded.h2.mvstore.Cursor;
import io.varve.sources.Intents;
import io.varve.sources.SystemType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The open sources, and the stored state of all sources ever opened. Each has its pulled events and
 * an overlay of local events not yet pulled back. Store thread only.
 */
final class OpenSources {

  private final BufferStore store;
  private final BufferIdentity identity;
  private final IntentTracker intents;
  private final WithheldEvents withheld;
  private final Map<String, LocalSourceState<?>> open = new TreeMap<>();

  OpenSources(BufferStore store, BufferIdentity identity, IntentTracker intents) {
    this.intents = intents;
    this.withheld = new WithheldEvents(store);
    this.store = store;
    this.identity = identity;
  }

  Collection<LocalSourceState<?>> all() {
    return open.values();
  }

  boolean isOpen(String name) {
    return open.containsKey(name);
  }

  /** Applies changes to the open sources so that readers see them atomically. */
  void together(Runnable changes) {
    List<LocalSourceState<?>> sources = List.copyOf(open.values());
    sources.forEach(LocalSourceState::hold);
    try {
      changes.run();
      intents.show(open, false);
    } finally {
      sources.forEach(LocalSourceState::release);
    }
  }

  // --- opening ---

  /** Opens a source and loads its stored state. */
  void open(LocalSourceState<?> source) {
    open.put(source.name(), source);
    store.states(source.number(), (key, json) -> source.restore(EventJson.readRecorded(json)));
    source.position(store.source(source.name()).orElseThrow().position());
    overlay(source);
    intents.show(open, true);
  }

  /** Follows the client's verdicts from now on. */
  void openVerdicts() {
    String name = intents.verdictSource();
    if (!isOpen(name)) {
      open(new LocalSourceState<>(name, number(name, intents.kind()), intents));
    }
  }

  IntentTracker intents() {
    return intents;
  }

  /** Returns a source's local number, resetting its state if it is new or its fold kind changed. */
  int number(String name, String kind) {
    Optional<Kept> known = store.source(name);
    if (known.isPresent() && known.get().kind().equals(kind)) {
      return known.get().number();
    }
    int number =
        known
            .map(Kept::number)
            .orElseGet(
                () -> store.sources().values().stream().mapToInt(Kept::number).max().orElse(0) + 1);
    store.clearStates(number);
    store.source(name, new Kept(number, kind, 0));
    return number;
  }

  void close(LocalSourceState<?> source) {
    open.remove(source.name(), source);
  }

  // --- overlay of local events ---

  /** Adds a queued event to its source's overlay. */
  void queued(NewEvent event, long number) {
    LocalSourceState<?> source = open.get(event.source());
    if (source != null) {
      source.queued(number, identity.own(event, number));
    }
  }

  /** Removes a queued event from its source's overlay. */
  void dequeued(NewEvent event, long number) {
    LocalSourceState<?> source = open.get(event.source());
    if (source != null) {
      source.dequeued(number);
    }
  }

  /**
   * Marks a local event as committed. It stays in the overlay until it is pulled.
   *
   * @param cameBack whether it has been pulled already
   */
  void committed(String json, long number, long position, boolean cameBack) {
    NewEvent event = EventJson.read(json);
    dequeued(event, number);
    if (Intents.areIn(event.source())) {
      intents.committed(event.id(), position);
    }
    // A source that was never opened has no view, so it needs no overlay.
    long pulled = store.source(event.source()).map(Kept::position).orElse(Long.MAX_VALUE);
    if (!cameBack && position > pulled) {
      store.committed(position, new Committed(identity.bufferId(), number, json));
      LocalSourceState<?> source = open.get(event.source());
      if (source != null) {
        source.committed(position, identity.own(event, number));
      }
    }
  }

  /** Rebuilds the overlays after the local events were renumbered. */
  void renumbered() {
    withheld.reload();
    together(() -> open.values().forEach(this::overlay));
  }

  private void overlay(LocalSourceState<?> source) {
    source.clearOverlay();
    store
        .committed()
        .forEach((position, committed) -> {
          NewEvent event = EventJson.read(committed.json());
          if (event.source().equals(source.name()) && position > source.position()) {
            source.committed(
                position, identity.own(event, committed.bufferId(), committed.number()));
          }
        });
    Cursor<Long, String> queue = store.queuedFrom(1);
    while (queue.hasNext()) {
      long number = queue.next();
      if (!queue.getValue().isEmpty() && !store.seen(number)) {
        NewEvent event = EventJson.read(queue.getValue());
        if (event.source().equals(source.name())) {
          source.queued(number, identity.own(event, number));
        }
      }
    }
  }

  // --- pulling ---

  /**
   * Applies pulled items, unless they come from a log other than the current one.
   *
   * @param names the sources that the items cover completely
   */
  void pulled(UUID log, Set<String> names, List<Pulled> items) {
    if (identity.learn(log)) {
      together(() -> pulled(names, items));
    }
  }

  private void pulled(Set<String> names, List<Pulled> items) {
    List<LocalSourceState<?>> sources = new ArrayList<>();
    for (String name : names) {
      LocalSourceState<?> source = open.get(name);
      if (source != null) {
        sources.add(source);
      }
    }
    long upTo = 0;
    for (Pulled item : items) {
      if (item instanceof Pulled.Recorded recorded) {
        recorded(recorded);
        upTo = recorded.event().position();
      } else if (item instanceof Pulled.Latest latest) {
        sources.forEach(source -> latest(source, latest));
        upTo = latest.asOf();
      } else if (item instanceof Pulled.UpTo mark) {
        upTo = mark.position();
        if (mark.caughtUp()) {
          sources.forEach(source -> source.caughtUp(true));
        }
      }
    }
    for (LocalSourceState<?> source : sources) {
      position(source, Math.max(upTo, source.position()));
    }
  }

  private void recorded(Pulled.Recorded recorded) {
    Event event = recorded.event();
    LocalSourceState<?> source = open.get(event.source());
    if (source == null || event.position() <= source.position()) {
      return;
    }
    if (SystemType.isSystem(event.type())) {
      ErasureNotice.of(event).ifPresent(notice -> erased(source, notice));
      FieldErasureNotice.of(event).ifPresent(notice -> fieldsErased(source, notice));
    } else if (!source.fold().supersedes(event)) {
      keep(source, recorded);
      source.apply(event);
    }
    cameBack(source, event);
    position(source, event.position());
  }

  private void erased(LocalSourceState<?> source, ErasureNotice notice) {
    intents.erased(notice);
    withheld.erased(notice);
    forget(source, event -> notice.covers(event.source(), event.version()));
  }

  private void fieldsErased(LocalSourceState<?> source, FieldErasureNotice notice) {
    FieldEraser eraser = new FieldEraser(notice);
    Set<Long> changed = Set.copyOf(notice.positions());
    // Verdicts and withheld events are dropped as for a whole erasure.
    ErasureNotice whole =
        new ErasureNotice(
            notice.event(), notice.versions(), notice.positions(), notice.reason(), notice.by(), 0);
    intents.erased(whole);
    withheld.erased(whole);
    withheld.eraseFields(source.name(), eraser);
    // The log takes a retry with another body only if it has changed that very event.
    store
        .seenNumbers()
        .forEach((position, number) -> {
          if (changed.contains(position)) {
            store
                .queued(number)
                .filter(json -> !json.isEmpty())
                .map(json -> EventJson.writeExactly(eraser.erase(EventJson.read(json))))
                .ifPresent(json -> store.enqueue(number, json));
          }
        });
    source.resetMerged();
    store.states(
        source.number(),
        (key, json) -> {
          Event event = EventJson.readRecorded(json);
          if (changed.contains(event.position())) {
            event = eraser.erase(event);
            store.state(source.number(), key, EventJson.write(event));
          }
          source.restore(event);
        });
    store.scrubAtClose();
  }

  /** Whether an open source's state has an event at or below a version. */
  boolean holdsUpTo(String name, long version) {
    LocalSourceState<?> source = open.get(name);
    return source != null
        && source.fold().oldestVersion().stream().anyMatch(oldest -> oldest <= version);
  }

  /** Drops a source's events up to a version, unless the buffer follows another log by now. */
  void expired(UUID log, String name, long upToVersion) {
    if (identity.learn(log) && holdsUpTo(name, upToVersion)) {
      together(() -> forget(open.get(name), event -> event.version() <= upToVersion));
    }
  }

  /** Drops erased or expired events, and folds the rest again. */
  private void forget(LocalSourceState<?> source, Predicate<Event> isGone) {
    List<String> gone = new ArrayList<>();
    source.resetMerged();
    store.states(
        source.number(),
        (key, json) -> {
          Event event = EventJson.readRecorded(json);
          if (isGone.test(event)) {
            gone.add(key);
          } else {
            source.restore(event);
          }
        });
    gone.forEach(key -> store.clearState(source.number(), key));
    store.scrubAtClose();
  }

  /** Discards a source's pulled state, because later events expired before they were pulled. */
  void reread(String name) {
    LocalSourceState<?> source = open.get(name);
    if (source != null) {
      store.clearStates(source.number());
      store.scrubAtClose();
      store.source(name, new Kept(source.number(), source.fold().kind(), 0));
      source.reset();
    }
  }

  private void latest(LocalSourceState<?> source, Pulled.Latest latest) {
    if (latest.asOf() < source.position()) {
      return;
    }
    if (source.position() > 0) {
      // A snapshot skips the notices of erasures.
      store.scrubAtClose();
    }
    store.clearStates(source.number());
    source.resetMerged();
    for (Pulled.Recorded recorded : latest.events()) {
      keep(source, recorded);
      source.apply(recorded.event());
      // An event newer than the snapshot does not prove that earlier local events are included. It
      // is pulled again after them.
      if (recorded.event().position() <= latest.asOf()) {
        cameBack(source, recorded.event());
      }
    }
  }

  private void keep(LocalSourceState<?> source, Pulled.Recorded recorded) {
    withheld.pulled(recorded.event());
    String key = source.fold().keptAs(recorded.event());
    if (key.isEmpty()) {
      return;
    }
    if (source.fold().latestOnly() && recorded.event().tombstone()) {
      store.clearState(source.number(), key);
    } else {
      store.state(source.number(), key, recorded.json());
    }
  }

  /**
   * Removes from the overlay a local event that was pulled before its push was acknowledged. Also
   * removes the source's earlier local events: they precede it in the log, and a latest-only read
   * may never return them.
   */
  private void cameBack(LocalSourceState<?> source, Event event) {
    intents.came(event);
    if (event.clientId().equals(identity.clientId())
        && event.bufferId().equals(identity.bufferId())
        && store
            .queued(event.clientSequence())
            .filter(json -> !json.isEmpty() && isSame(EventJson.read(json), event))
            .isPresent()) {
      source
          .dequeuedThrough(event.clientSequence())
          .forEach(number -> store.seen(number, event.position()));
    }
  }

  /**
   * Whether a pulled event is the one queued under its sequence number. The origin alone is no
   * proof, because a copy of the file may have used that number for another event. If this
   * comparison is wrong, the push response corrects it.
   */
  private boolean isSame(NewEvent queued, Event event) {
    return queued.source().equals(event.source())
        && queued.type().equals(event.type())
        && queued.key().equals(event.key())
        && queued.tombstone() == event.tombstone()
        && (queued.data().equals(event.data())
            || (event.clientSequence() <= store.sentNumber()
                && FieldEraser.mayBeErasedFrom(queued.data(), event.data())));
  }

  private void position(LocalSourceState<?> source, long position) {
    if (position == source.position()) {
      return;
    }
    source.position(position).forEach(store::clearCommitted);
    store.source(source.name(), new Kept(source.number(), source.fold().kind(), position));
  }

  /** The sources, open or not, of which the file has a copy that the grants do not cover. */
  Set<String> uncovered(LocalGrants grants) {
    Set<String> names = new TreeSet<>(intents.acceptedWithOverlay().keySet());
    store
        .committed()
        .values()
        .forEach(committed -> names.add(EventJson.read(committed.json()).source()));
    // A client that may only write still sees its own work.
    names.removeIf(grants::isWriteOnly);
    store
        .sources()
        .forEach((name, kept) -> {
          if (kept.position() > 0) {
            names.add(name);
          }
        });
    names.remove(intents.verdictSource());
    names.removeIf(grants::mayRead);
    return names;
  }

  /** Deletes the copy of a source. Queued events and pending intents stay. */
  void delete(String name) {
    Kept kept = store.source(name).orElseThrow();
    store.clearStates(kept.number());
    store.source(name, new Kept(kept.number(), kept.kind(), 0));
    store
        .committed()
        .forEach((position, committed) -> {
          if (EventJson.read(committed.json()).source().equals(name)) {
            store.clearCommitted(position);
          }
        });
    store.scrubAtClose();
    together(() -> {
      intents.acceptedWithOverlay().getOrDefault(name, List.of()).forEach(intents::dropOverlay);
      LocalSourceState<?> source = open.get(name);
      if (source != null) {
        source.reset();
        overlay(source);
      }
    });
  }

  void notCaughtUp() {
    open.values().forEach(source -> source.caughtUp(false));
  }

  /** Discards all pulled state, because the log was replaced or its head is behind that state. */
  void rereadFromStart() {
    store
        .sources()
        .forEach((name, kept) -> {
          store.clearStates(kept.number());
          store.source(name, new Kept(kept.number(), kept.kind(), 0));
        });
    open.values().forEach(LocalSourceState::reset);
  }
}
