package io.varve.node.groups;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * One group's progress in one log. Not thread-safe.
 *
 * <p>A lane scans the log once. Every matching event up to {@code scanned} is done, unless its
 * source is {@link PendingSource}. For such a source the lane keeps only a version range and
 * rereads the events on delivery, so it holds no copies and never delivers data erased in the
 * meantime.
 */
final class Lane {
  /** Scan progress alone is saved only after this many positions. */
  private static final long UNSAVED_POSITIONS = 10_000;

  /** Events examined for one delivery before yielding to other lanes. */
  private static final int MAX_SCANNED_PER_TURN = 1_024;

  private static final int PARCEL_BYTES = 256 << 10;

  /**
   * Events of one source that are delivered together.
   *
   * @param firstVersions each event's first version; a gap marker spans several
   * @param lastVersion the last event's version
   */
  record Parcel(
      PendingSource of, List<StoredEvent> events, List<Long> firstVersions, long lastVersion) {}

  interface Outlet {
    /** The maximum number of events in the next parcel; 0 if the outlet is full. */
    int room();

    void take(Parcel parcel);
  }

  private final String logName;
  private final String recordSource;
  private final GroupEvents events;
  private final ByteString logIdentity;
  private final int maxBehind;

  private final Map<String, PendingSource> behind = new HashMap<>();

  /** Sources that are behind and not in flight, backing off or parked. */
  private final Deque<PendingSource> ready = new ArrayDeque<>();

  /** Sources with unsaved changes. */
  private final Set<String> changed = new LinkedHashSet<>();

  private long scanned;
  private long savedScanned;
  private long records;
  private int parked;
  private boolean mustSave;

  /** Whether the scan has reached the last known head. */
  private boolean atHead;

  /** Whether the scan stopped at a new source because of {@code maxBehind}. */
  private boolean blocked;

  Lane(Group group, String logName, LogReader log, GroupRecords stored) {
    this.logName = logName;
    this.recordSource = GroupRecords.progressPrefix(group) + logName;
    this.events = new GroupEvents(group, log);
    this.logIdentity = log.logIdentity();
    this.maxBehind = group.getMaxBehind();
    GroupRecords.Stored progress = stored.progress(recordSource);
    this.records = progress.records();
    this.scanned = progress.scanned();
    this.savedScanned = scanned;
    for (SourceBehind message : progress.behind()) {
      PendingSource source = new PendingSource(message);
      behind.put(source.source, source);
      if (source.isParked()) {
        parked++;
      } else {
        ready.add(source);
      }
    }
    moved();
  }

  String logName() {
    return logName;
  }

  ByteString logIdentity() {
    return logIdentity;
  }

  /** Signals that the log may have new events. */
  void moved() {
    atHead = events.log().head() <= scanned;
  }

  /** Whether {@link #deliver} may find something. */
  boolean hasWork() {
    return !ready.isEmpty() || (!atHead && !blocked);
  }

  /** Whether every event is acknowledged, parked, or blocked by parked sources. */
  boolean isIdle() {
    return !hasWork() && parked == behind.size();
  }

  /** Whether parked sources alone reach {@code maxBehind}. */
  boolean isStalled() {
    return parked >= maxBehind;
  }

  // ---- delivering ----

  /** Fills the outlet with parcels: first from waiting sources, then from new events. */
  void deliver(Outlet outlet, RoundBudget budget) {
    for (int turns = ready.size(); turns > 0 && outlet.room() > 0 && !budget.isSpent(); turns--) {
      PendingSource source = ready.remove();
      // After a failure, deliver events singly to isolate the failing one.
      read(source, source.failures > 0 ? 1 : outlet.room(), budget)
          .ifPresentOrElse(outlet::take, () -> goOn(source));
    }
    if (!atHead && !blocked && outlet.room() > 0 && !budget.isSpent()) {
      scan(outlet, budget);
    }
  }

  private Optional<Parcel> read(PendingSource source, int max, RoundBudget budget) {
    if (source.source.equals(PendingSource.EXPIRED)) {
      return Optional.of(parcel(source, GapMarkers.perhaps(source.last, source.next, source.last)));
    }
    List<StoredEvent> found = new ArrayList<>();
    List<Long> firstVersions = new ArrayList<>();
    long version = source.next - 1;
    int bytes = 0;
    budget.spend(8);
    try (EventCursor cursor = events.ofSource(source.source, source.next)) {
      for (int looks = 0;
          looks < MAX_SCANNED_PER_TURN
              && version < source.last
              && found.size() < max
              && bytes < PARCEL_BYTES;
          looks++) {
        StoredEvent event = cursor.next().orElseThrow();
        budget.spend(event);
        if (events.includes(event)) {
          found.add(event);
          firstVersions.add(version + 1);
          bytes += event.size();
        }
        version = event.version();
      }
    }
    advance(source, found.isEmpty() ? version + 1 : firstVersions.get(0));
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Parcel(source, found, firstVersions, found.get(found.size() - 1).version()));
  }

  private void scan(Outlet outlet, RoundBudget budget) {
    budget.spend(8);
    try (EventCursor cursor = events.after(scanned)) {
      for (int passed = 0;
          passed < MAX_SCANNED_PER_TURN && outlet.room() > 0 && !budget.isSpent(); ) {
        if (!cursor.look()) {
          scanned = Math.max(scanned, cursor.lookedAt());
          budget.spend(MAX_SCANNED_PER_TURN);
          return;
        }
        Optional<StoredEvent> next = cursor.next();
        if (next.isEmpty()) {
          scanned = cursor.head();
          atHead = true;
          return;
        }
        StoredEvent event = next.get();
        budget.spend(event);
        if (events.leavesOut(event)) {
          passed++;
        } else if (behind.containsKey(event.source())) {
          extend(behind.get(event.source()), event);
          passed++;
        } else if (behind.size() < maxBehind) {
          PendingSource source =
              new PendingSource(
                  event.source(),
                  event.isMissing() ? GapMarkers.firstPosition(event) : event.version());
          behind.put(source.source, source);
          extend(source, event);
          outlet.take(parcel(source, event));
        } else {
          blocked = true;
          return;
        }
        scanned = event.position();
      }
    }
  }

  private void extend(PendingSource source, StoredEvent scannedEvent) {
    source.last = scannedEvent.isMissing() ? scannedEvent.position() : scannedEvent.version();
    changed.add(source.source);
  }

  /** Builds a parcel of one event that covers the source's whole pending range. */
  private static Parcel parcel(PendingSource source, StoredEvent only) {
    return new Parcel(source, List.of(only), List.of(source.next), source.last);
  }

  // ---- delivery outcomes ----

  /** Marks a source's events below {@code version} as done. */
  void advance(PendingSource source, long version) {
    if (version > source.next) {
      source.advanceTo(version);
      save(source);
    }
  }

  /** Requeues a source, or removes it if it has caught up. */
  void goOn(PendingSource source) {
    if (source.next <= source.last) {
      ready.add(source);
    } else {
      behind.remove(source.source);
      blocked = false;
    }
  }

  /** Records a failure of the source's next event. */
  void failed(PendingSource source, String error) {
    source.failures++;
    source.error = error;
    save(source);
  }

  void park(PendingSource source, long nowMicros) {
    source.parkedMicros = nowMicros;
    parked++;
    save(source);
  }

  /** Resumes one parked source, or all; returns how many. */
  int resume(Optional<String> only) {
    List<PendingSource> chosen =
        behind.values().stream()
            .filter(source -> source.isParked() && only.map(source.source::equals).orElse(true))
            .toList();
    chosen.forEach(this::unpark);
    return chosen.size();
  }

  /**
   * Skips a parked source's events up to a version; returns whether there were any.
   *
   * @param before called with the first and last version before they are skipped
   */
  boolean skip(String name, long upToVersion, BiConsumer<Long, Long> before) {
    PendingSource source = behind.get(name);
    if (source == null || !source.isParked() || source.next > upToVersion) {
      return false;
    }
    long last = Math.min(upToVersion, source.last);
    before.accept(source.next, last);
    source.advanceTo(last + 1);
    unpark(source);
    return true;
  }

  private void unpark(PendingSource source) {
    source.forgetFailures();
    parked--;
    save(source);
    goOn(source);
  }

  // ---- writing ----

  private void save(PendingSource source) {
    changed.add(source.source);
    mustSave = true;
  }

  /** Returns a progress record if one is due, and treats it as written. */
  Optional<NewEvent> takeRecord() {
    if (!mustSave && scanned - savedScanned < UNSAVED_POSITIONS) {
      return Optional.empty();
    }
    GroupProgress.Builder record = GroupProgress.newBuilder().setScanned(scanned);
    // A delta can be larger than the full state, which is known to fit in an entry.
    if (records % GroupRecords.WHOLE_EVERY == 0 || changed.size() >= behind.size()) {
      record.setWhole(true);
      behind.values().forEach(source -> record.addBehind(source.message()));
    } else {
      for (String name : changed) {
        PendingSource source = behind.get(name);
        if (source == null) {
          record.addCaughtUp(name);
        } else {
          record.addBehind(source.message());
        }
      }
    }
    changed.clear();
    mustSave = false;
    savedScanned = scanned;
    records++;
    return Optional.of(GroupRecords.progressed(recordSource, record.build()));
  }
}
