package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Events;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RemovalCounts;
import io.varve.sources.FieldFilters;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses of one finite read: from the {@link HistoryCache} as far as it has the
 * events, then from the store. Not thread-safe.
 */
final class ReadPages {

  private final ReadRange range;
  private final ServedLog log;
  private final LogReader reader;
  private final HistoryCache cache;
  private final ReadLimits options;
  private final FieldNoticeGuard guard;

  // The key is null if this read bypasses the cache.
  private final @Nullable Filter filter;
  private final HistoryCache.@Nullable Key key;

  /** The history that the open cursor continues; null if what it reads is not cached. */
  private @Nullable History history;

  /** The whole history, if {@link #findInMemory} has found it. */
  private @Nullable History unchanged;

  /** The history from disk, for later pages. Weak, so that slow readers hold no heap. */
  private WeakReference<History> fromDisk = new WeakReference<>(null);

  /** Taken before the head. */
  private long mark;

  private long left;
  private boolean begun;
  private boolean exhausted;
  private boolean sentGapMarker;

  /** The head at the start of the read. */
  private long head;

  /** The last position scanned; initially 0. */
  private long lookedAt;

  ReadPages(ReadRange range, ServedLog log, HistoryCache cache, ReadLimits options) {
    this.range = range;
    this.log = log;
    this.reader = log.reader();
    this.cache = cache;
    this.options = options;
    this.filter =
        range.direction() == Direction.FORWARD ? range.selection().asFilter().orElse(null) : null;
    this.guard = new FieldNoticeGuard(range.stopsAtFieldNotices());
    this.key =
        filter == null || range.stopsAtFieldNotices()
            ? null
            : new HistoryCache.Key(
                log.number(),
                log.identity().get(),
                filter.toByteString(),
                range.selection() instanceof Selection.OneSource);
    this.left = range.maxEvents();
  }

  /** Whether the last page has been built. */
  boolean isExhausted() {
    return exhausted;
  }

  /** The head at which the read is served, once it is found in memory or has begun. */
  long head() {
    return head;
  }

  boolean sentGapMarker() {
    return sentGapMarker;
  }

  /**
   * Looks whether the first response needs no access to the store, and makes none itself.
   *
   * @return the approximate size of that response in bytes; empty if it needs the store
   */
  OptionalInt findInMemory() {
    History cached = key != null && key.byVersion() ? cache.get(key) : null;
    if (cached == null || !range.startsWithin(cached) || !isUnchanged(cached)) {
      return OptionalInt.empty();
    }
    unchanged = cached;
    int from = range.indexIn(cached);
    return OptionalInt.of(cached.events().bytes(from, endOfPage(cached.events(), from)));
  }

  /** Whether memory alone shows that a source's history is whole. If so, sets the read's head. */
  private boolean isUnchanged(History cached) {
    String source = ((Selection.OneSource) range.selection()).source();
    head = reader.headIfUnchanged(source, cached.currentAt()).orElse(-1);
    return head >= cached.upTo();
  }

  /**
   * Builds the next response. Empty if it would say nothing, which the first one never is.
   *
   * @param slot holds the read's cursor; the caller may close it between pages
   */
  Optional<ReadResponse> next(CursorSlot slot) {
    if (guard.hasStopped()) {
      throw guard.error();
    }
    boolean first = !begun;
    List<ByteString> events = new ArrayList<>();
    RemovalCounts before = first ? removals() : null;
    if (slot.get() == null) {
      start(slot, events);
    }
    ReadResponse.Builder response = ReadResponse.newBuilder();
    // Only counts that are the same on both sides of the snapshot describe it.
    if (before != null && before.equals(removals())) {
      response.setRemovals(before);
    }
    begun = true;
    EventCursor cursor = slot.get();
    boolean skipped = cursor != null && scan(cursor, events);
    exhausted |= left == 0;
    if (!first && events.isEmpty() && !skipped) {
      return Optional.empty();
    }
    return Optional.of(
        response
            .setLogIdentity(log.identity().get())
            .setHead(head)
            .setLookedAt(skipped ? lookedAt : 0)
            .setUnknownFields(Events.encodedAsField(ReadResponse.EVENTS_FIELD_NUMBER, events))
            .build());
  }

  /** The counts by which a client validates a state that it has folded; null if it cannot. */
  private @Nullable RemovalCounts removals() {
    if (filter == null
        || !range.sendsGapMarkers()
        || range.selection() instanceof Selection.OneSource) {
      return null;
    }
    RemovalTotals gone = reader.gone();
    // System records expire all the time, and must not outdate every filter's state.
    boolean mayHaveMatched = gone.expired() > 0 && reader.newestExpired(filter) > 0;
    return RemovalCounts.newBuilder()
        .setErased(gone.erased())
        .setExpired(mayHaveMatched ? gone.expired() : 0)
        .setDroppedIndexes(HistoryCache.indexDrops(filter, reader))
        .build();
  }

  /**
   * Starts or resumes the read: adds what the cache has to a page, and opens a cursor if the rest
   * must come from the store.
   */
  private void start(CursorSlot slot, List<ByteString> page) {
    ReadRange rest = begun ? range.fromPosition(lookedAt + range.direction().step()) : range;
    history = null;
    boolean hit = key != null && takeCached(rest, slot, page);
    if (key != null && rest.from() <= 1) {
      cache.countRead(hit);
      if (!hit) {
        history = History.empty(HistoryCache.epoch(filter, reader));
      }
    }
    if (!hit) {
      EventCursor cursor = slot.hold(rest.open(reader));
      head = begun ? head : cursor.head();
    }
    if (begun && FieldFilters.hasFields(range.selection().items())) {
      requireSameIndexes();
    }
  }

  private void requireSameIndexes() {
    for (FieldIndex index : reader.indexes().ready(range.selection().items())) {
      if (index.stored().getPredecessorDroppedAt() > head) {
        throw new ErrorException(
            ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
            "the index \"" + index.definition().getName() + "\" was replaced during this read");
      }
    }
  }

  /** Fills the first page from a history that is known to be current. */
  private void takeUnchanged(History whole, List<ByteString> page) {
    PackedEvents events = whole.events();
    int from = range.indexIn(whole);
    int to = endOfPage(events, from);
    take(events, from, to, page);
    exhausted = to == events.size();
  }

  /** Returns the history of the tier that has more of the events that remain to be read. */
  private @Nullable History findHistory() {
    History known = cache.get(key);
    if (!key.byVersion() || !(range.byVersion() || range.from() <= 1)) {
      return known;
    }
    History earlier = fromDisk.get();
    if (earlier != null && (known == null || known.nextVersion() < earlier.nextVersion())) {
      known = earlier;
    }
    long next = Math.max(1, range.from()) + (range.maxEvents() - left);
    long lacking = Math.max(next, known == null ? 0 : known.nextVersion());
    History stored = cache.readFromDisk(key, lacking, left - (lacking - next));
    if (stored == null || (known != null && stored.nextVersion() <= known.nextVersion())) {
      return known;
    }
    fromDisk = new WeakReference<>(stored);
    return stored;
  }

  /** Adds cached events to a page. Returns false if the cache has no current history for it. */
  private boolean takeCached(ReadRange rest, CursorSlot slot, List<ByteString> page) {
    if (unchanged != null) {
      takeUnchanged(unchanged, page);
      unchanged = null;
      return true;
    }
    mark = begun ? mark : reader.changeMark();
    History cached = findHistory();
    if (cached == null || !rest.startsWithin(cached)) {
      return false;
    }
    if (!begun && key.byVersion() && isUnchanged(cached)) {
      cache.put(key, filter, cached, reader, false);
      takeUnchanged(cached, page);
      return true;
    }
    head = begun ? head : reader.head();
    PackedEvents events = cached.events();
    int from = rest.indexIn(cached);
    int to = endOfPage(events, from);
    boolean isAtEnd = to >= events.countBelow(head + 1);
    boolean continuesInStore = isAtEnd && to - from < left && cached.upTo() < head;
    // Taken before the cursor's snapshot, whose events may be erased at any time after it.
    RemovalTotals gone = reader.gone();
    History checked = cached.at(gone.erased());
    if (continuesInStore) {
      slot.hold(range.after(cached).open(reader));
      // Again after the snapshot, so that the page shows one state of the log.
      gone = reader.gone();
    }
    if (!cache.isCurrent(key, filter, cached, reader, gone)) {
      slot.close();
      return false;
    }
    if (key.byVersion() && cached.upTo() >= head) {
      checked = checked.currentAt(mark);
    }
    cache.put(key, filter, checked, reader, continuesInStore);
    take(events, from, to, page);
    exhausted = isAtEnd && !continuesInStore;
    if (continuesInStore) {
      history = checked;
      lookedAt = Math.max(lookedAt, cached.upTo());
    }
    return true;
  }

  /** The index after the last cached event that belongs into a page. */
  private int endOfPage(PackedEvents events, int from) {
    long end = Math.min(events.countBelow(head + 1), from + Math.min(left, options.batchEvents()));
    int to = from;
    while (to < end && events.bytes(from, to) < options.batchBytes()) {
      to++;
    }
    return to;
  }

  private void take(PackedEvents events, int from, int to, List<ByteString> page) {
    for (int index = from; index < to; index++) {
      page.add(events.event(index));
      lookedAt = events.position(index);
    }
    left -= to - from;
  }

  /** Fills a page from the store. Returns whether it passed positions without sending an event. */
  private boolean scan(EventCursor cursor, List<ByteString> page) {
    int maxBytes = options.batchBytes();
    for (ByteString cached : page) {
      maxBytes -= cached.size();
    }
    ServerStream.Batch batch =
        new ServerStream.Batch(
            options.batchEvents() - page.size(), maxBytes, range.sendsGapMarkers());
    boolean searching = false;
    int leftOut = 0;
    while (!batch.isFull() && left > 0 && !exhausted && leftOut < options.checkpointPositions()) {
      searching = !cursor.look();
      if (searching) {
        lookedAt = cursor.lookedAt();
        break;
      }
      Optional<StoredEvent> event = cursor.next().flatMap(this::upToHead);
      exhausted = event.isEmpty();
      if (event.isPresent()) {
        if (range.selection().leavesOut(event.get())) {
          leftOut++;
        } else if (guard.stopsAt(event.get())) {
          break;
        } else {
          batch.add(event.get());
          left--;
        }
        lookedAt = event.get().position();
      }
    }
    batch.events().forEach(event -> page.add(event.message()));
    sentGapMarker |= batch.events().stream().anyMatch(StoredEvent::isMissing);
    extendHistory(batch.events());
    return leftOut > 0 || searching;
  }

  private void extendHistory(List<StoredEvent> events) {
    if (history == null
        || !history.accepts(events)
        || !cache.canGrow(key, history, history.events().heapGrowth(events))) {
      history = null;
      return;
    }
    // A reopened cursor may have searched beyond the read's head.
    history = history.plus(events, exhausted ? head : Math.min(head, lookedAt));
    cache.put(
        key, filter, exhausted ? history.currentAt(mark) : history, reader, !exhausted && left > 0);
  }

  /** Clips events and gap markers to the original head, which a reopened cursor can pass. */
  private Optional<StoredEvent> upToHead(StoredEvent found) {
    if (found.position() <= head) {
      return Optional.of(found);
    }
    return found.isMissing() && lookedAt < head && GapMarkers.firstPosition(found) <= head
        ? Optional.of(GapMarkers.movedTo(head, found))
        : Optional.empty();
  }
}
