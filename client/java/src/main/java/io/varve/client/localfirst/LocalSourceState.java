package io.varve.client.localfirst;

import io.varve.client.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An open source's merged (pulled) state and its overlay of local events. Written by the store
 * thread and read by any thread; a lock keeps views consistent.
 *
 * @param <S> the state type
 */
final class LocalSourceState<S> {

  private final String name;
  private final int number;
  private final Fold<S> fold;

  private final ReentrantLock lock = new ReentrantLock();
  private final TreeMap<Long, LocalEvent> committed = new TreeMap<>();
  private final TreeMap<Long, LocalEvent> queued = new TreeMap<>();
  private List<LocalEvent> overlays = List.of();
  private long position;
  private boolean caughtUp;
  private @Nullable LocalView<S> view;
  private boolean changed;

  LocalSourceState(String name, int number, Fold<S> fold) {
    this.name = name;
    this.number = number;
    this.fold = fold;
  }

  String name() {
    return name;
  }

  int number() {
    return number;
  }

  Fold<S> fold() {
    return fold;
  }

  long position() {
    return locked(() -> position);
  }

  boolean caughtUp() {
    return locked(() -> caughtUp);
  }

  LocalView<S> view() {
    lock.lock();
    try {
      LocalView<S> known = view;
      if (known == null) {
        List<LocalEvent> overlay = new ArrayList<>(committed.values());
        // Landed events precede queued ones.
        overlay.addAll(queued.values());
        overlay.addAll(overlays);
        known = new LocalView<>(fold.with(overlay), queued.size(), position, caughtUp);
        view = known;
      }
      return known;
    } finally {
      lock.unlock();
    }
  }

  /** Returns and clears the changed flag. */
  boolean takeChanged() {
    lock.lock();
    try {
      boolean was = changed;
      changed = false;
      return was;
    } finally {
      lock.unlock();
    }
  }

  // --- store thread only ---

  /** Blocks readers until {@link #release}, so that several changes appear atomic. */
  void hold() {
    lock.lock();
  }

  void release() {
    lock.unlock();
  }

  /** Applies an event loaded from the file. */
  void restore(Event event) {
    change(() -> fold.apply(event));
  }

  void reset() {
    change(() -> {
      fold.reset();
      position = 0;
      caughtUp = false;
    });
  }

  /** Clears only the merged state, before it is rebuilt. */
  void resetMerged() {
    change(fold::reset);
  }

  void clearOverlay() {
    change(() -> {
      committed.clear();
      queued.clear();
    });
  }

  void apply(Event event) {
    change(() -> fold.apply(event));
  }

  /** Advances the position and drops the overlay events that it covers; returns their positions. */
  List<Long> position(long upTo) {
    lock.lock();
    try {
      NavigableMap<Long, LocalEvent> over = committed.headMap(upTo, true);
      List<Long> positions = List.copyOf(over.keySet());
      if (upTo != position) {
        position = upTo;
        over.clear();
        view = null;
        changed = true;
      }
      return positions;
    } finally {
      lock.unlock();
    }
  }

  void caughtUp(boolean now) {
    lock.lock();
    try {
      if (caughtUp != now) {
        caughtUp = now;
        view = null;
        changed = true;
      }
    } finally {
      lock.unlock();
    }
  }

  void queued(long number, LocalEvent event) {
    change(() -> queued.put(number, event));
  }

  void dequeued(long number) {
    lock.lock();
    try {
      if (queued.remove(number) != null) {
        view = null;
        changed = true;
      }
    } finally {
      lock.unlock();
    }
  }

  /** Removes queued events through {@code number} from the overlay; returns their numbers. */
  List<Long> dequeuedThrough(long number) {
    List<Long> numbers = List.copyOf(queued.headMap(number, true).keySet());
    numbers.forEach(this::dequeued);
    return numbers;
  }

  /** Sets the intents' optimistic events, which are applied last. */
  void overlays(List<LocalEvent> now) {
    if (!now.equals(overlays)) {
      change(() -> overlays = now);
    }
  }

  void committed(long at, LocalEvent event) {
    change(() -> committed.put(at, event));
  }

  private void change(Runnable what) {
    lock.lock();
    try {
      what.run();
      view = null;
      changed = true;
    } finally {
      lock.unlock();
    }
  }

  private <T> T locked(Supplier<T> read) {
    lock.lock();
    try {
      return read.get();
    } finally {
      lock.unlock();
    }
  }
}
