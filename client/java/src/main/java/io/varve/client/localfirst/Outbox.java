package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import io.varve.client.OverloadedException;
import io.varve.client.internal.json.EventJson;
import io.varve.client.localfirst.BufferStore.Invalid;
import io.varve.client.localfirst.StoreThread.RefusedException;
import io.varve.shaded.h2.mvstore.Cursor;
import io.varve.sources.Intents;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The ordered queue of local events that have not committed, including rejected ones. Store thread
 * only.
 */
final class Outbox {

  private final BufferStore store;
  private final BufferIdentity identity;
  private final OpenSources sources;
  private final long maxPending;
  private final TreeMap<Long, LocalProblem> rejected;

  /** The invalid events that have a key and are not superseded, by sequence number. */
  private final Map<Long, SourceKey> supersedable = new HashMap<>();

  private record SourceKey(String source, String key) {
    SourceKey(NewEvent event) {
      this(event.source(), event.key());
    }
  }

  Outbox(BufferStore store, BufferIdentity identity, OpenSources sources, long maxPending) {
    this.store = store;
    this.identity = identity;
    this.sources = sources;
    this.maxPending = maxPending;
    this.rejected = new TreeMap<>(store.problems());
    store.invalid().forEach(this::index);
  }

  /** The number of queue entries, plus the invalid events stored outside the queue. */
  long pending() {
    return store.queueSize() + store.invalidCount();
  }

  // --- appending ---

  /** Queues an event and returns its sequence number. */
  long append(NewEvent event, String json) {
    if (pending() >= maxPending) {
      throw new RefusedException(
          new OverloadedException(
              "maxPending: "
                  + maxPending
                  + " events of this buffer are not committed yet, which is the limit",
              Duration.ZERO));
    }
    return enqueue(event, json);
  }

  private long enqueue(NewEvent event, String json) {
    long number = identity.nextNumber();
    store.enqueue(number, json);
    sources.queued(event, number);
    return number;
  }

  /** Queues an intent's event. */
  void append(NewEvent intent) {
    var _ = append(intent, EventJson.writeExactly(intent));
  }

  /**
   * Queues an intent that the log has lost, unless it was cut. It was accepted before, so the limit
   * does not apply.
   */
  void requeue(NewEvent intent) {
    if (store.cutPosition().isPresent()) {
      refuse(intent, Resending.CUT);
    } else {
      var _ = enqueue(intent, EventJson.writeExactly(intent));
    }
  }

  private void refuse(NewEvent intent, LocalProblem problem) {
    String reason = problem.code() + ": " + problem.detail();
    sources.together(() -> sources.intents().refused(intent.id(), reason));
  }

  // --- pushing ---

  /**
   * Returns the next run within the limits, stopping at a rejected event. The first event may
   * exceed {@code maxBytes}.
   */
  PushRun nextRun(int maxEvents, int maxBytes) {
    List<String> events = new ArrayList<>();
    long first = 0;
    long bytes = 0;
    Cursor<Long, String> queue = store.queuedFrom(1);
    while (queue.hasNext() && events.size() < maxEvents) {
      long number = queue.next();
      String json = queue.getValue();
      bytes += json.getBytes(StandardCharsets.UTF_8).length;
      if (rejected.containsKey(number) || (bytes > maxBytes && !events.isEmpty())) {
        break;
      }
      if (events.isEmpty()) {
        first = number;
      }
      events.add(json);
    }
    return new PushRun(identity.bufferId(), identity.logIdentity(), first, events);
  }

  /** Marks a run as possibly sent, and returns the previous high-water mark. */
  long sending(PushRun run) {
    long before = store.sentNumber();
    if (run.bufferId().equals(identity.bufferId()) && run.last() > before) {
      store.sentNumber(run.last());
    }
    return before;
  }

  /** Marks a run as committed, except for a range of numbers used by another copy of the buffer. */
  void partlyCommitted(PushRun run, long first, long last) {
    supersedeThrough(run.last());
    for (long number = run.first();
        run.bufferId().equals(identity.bufferId()) && number <= run.last();
        number++) {
      if (number < first || number > last) {
        // Position 0 keeps the event out of the overlay, from which a move would resend it.
        committed(number, 0);
      }
    }
  }

  /**
   * Marks a run's events as committed, up to sequence number {@code through}.
   *
   * @param positions the log position for each sequence number; 0 for a void
   * @return whether the log has numbers that this buffer never assigned, so a copy must have used
   *     them
   */
  boolean committed(PushRun run, long through, Map<Long, Long> positions) {
    if (!run.bufferId().equals(identity.bufferId())) {
      return false;
    }
    supersedeThrough(run.last());
    sources.together(() -> {
      for (long number = run.first(); number <= Math.min(through, run.last()); number++) {
        committed(number, positions.getOrDefault(number, 0L));
      }
    });
    return through > identity.lastNumber();
  }

  private void committed(long number, long position) {
    String json = store.queued(number).orElse("");
    boolean cameBack = store.seen(number);
    store.dequeue(number);
    rejected.remove(number);
    if (!json.isEmpty()) {
      sources.committed(json, number, position, cameBack);
    }
  }

  // --- rejections ---

  /** Records the permanent rejection of a run's first event. */
  void reject(PushRun run, LocalProblem problem) {
    long number = run.first();
    if (!run.bufferId().equals(identity.bufferId()) || store.queued(number).isEmpty()) {
      return;
    }
    Optional<NewEvent> intent = queuedEvent(number).filter(event -> Intents.areIn(event.source()));
    if (intent.isPresent()) {
      // The rejection is the intent's verdict, so it need not block later events.
      var _ = makeVoid(number);
      refuse(intent.get(), problem);
    } else if (problem.rule().isPresent()) {
      // Schema violation: push a void instead, so that later events are not blocked.
      makeVoid(number)
          .ifPresent(event ->
              putInvalid(
                  new Invalid(new RejectedEvent(number, event, problem), false, Optional.empty())));
    } else {
      rejected.put(number, problem);
      store.problem(number, problem);
    }
  }

  private void putInvalid(Invalid invalid) {
    store.putInvalid(invalid);
    index(invalid);
  }

  private void index(Invalid invalid) {
    RejectedEvent event = invalid.rejected();
    if (!invalid.superseded() && !event.event().key().isEmpty()) {
      supersedable.put(event.clientSequence(), new SourceKey(event.event()));
    }
  }

  /**
   * Marks the invalid events that the queued events up to {@code last} supersede. Not done on
   * append, because a correction may itself be rejected and discarded.
   */
  private void supersedeThrough(long last) {
    if (supersedable.isEmpty()) {
      return;
    }
    Map<SourceKey, Long> newest = new HashMap<>();
    Cursor<Long, String> queue = store.queuedFrom(1);
    while (queue.hasNext() && queue.next() <= last) {
      long number = queue.getKey();
      queuedEvent(number).ifPresent(event -> newest.put(new SourceKey(event), number));
    }
    for (long number : List.copyOf(supersedable.keySet())) {
      if (newest.getOrDefault(supersedable.get(number), 0L) > number) {
        store.supersedeInvalid(number);
        supersedable.remove(number);
      }
    }
  }

  /** Empty for a void. */
  private Optional<NewEvent> queuedEvent(long number) {
    return store.queued(number).filter(json -> !json.isEmpty()).map(EventJson::read);
  }

  int rejectedCount() {
    return rejected.size() + store.invalidCount();
  }

  List<RejectedEvent> rejected() {
    List<RejectedEvent> all = new ArrayList<>();
    store.invalid().forEach(invalid -> all.add(invalid.rejected()));
    rejected.forEach((number, problem) ->
        store
            .queued(number)
            .ifPresent(json -> all.add(new RejectedEvent(number, EventJson.read(json), problem))));
    all.sort(Comparator.comparingLong(RejectedEvent::clientSequence));
    return all;
  }

  /** Replaces a rejected event with a void, which consumes its sequence number. */
  void discard(long number) {
    if (store.removeInvalid(number)) {
      supersedable.remove(number);
      return;
    }
    if (!rejected.containsKey(number)) {
      throw new RefusedException(
          new IllegalArgumentException(
              "clientSequence: " + number + " is not the number of a rejected event"));
    }
    rejected.remove(number);
    store.clearProblem(number);
    var _ = makeVoid(number);
  }

  /** Voids a sequence number, removes its event from the overlay and returns that event. */
  private Optional<NewEvent> makeVoid(long number) {
    Optional<NewEvent> event = queuedEvent(number);
    store.enqueue(number, "");
    event.ifPresent(gone -> sources.dequeued(gone, number));
    return event;
  }

  /** Unblocks rejected events, and requeues schema violations at the end, unless superseded. */
  void retryRejected() {
    rejected.clear();
    store.clearProblems();
    for (Invalid invalid : takeInvalid()) {
      if (!invalid.superseded()) {
        NewEvent event = invalid.rejected().event();
        enqueue(event, EventJson.writeExactly(event));
      }
    }
  }

  private List<Invalid> takeInvalid() {
    supersedeThrough(Long.MAX_VALUE);
    supersedable.clear();
    List<Invalid> all = store.invalid();
    all.forEach(invalid -> store.removeInvalid(invalid.rejected().clientSequence()));
    return all;
  }

  // --- buffer moves ---

  /** Switches to a new buffer id and replaces the queue with the given events. */
  void restart(List<Invalid> withheld, List<String> events) {
    List<Invalid> invalidEvents = takeInvalid();
    store.clearQueue();
    rejected.clear();
    identity.renew();
    // These come first, so that the unsent events supersede them.
    for (Invalid one : withheld) {
      if (Intents.areIn(one.rejected().event().source())) {
        refuse(one.rejected().event(), one.rejected().problem());
      } else {
        renumber(one);
      }
    }
    for (String json : events) {
      store.enqueue(identity.nextNumber(), json);
    }
    // Their old numbers will be reused.
    invalidEvents.forEach(this::renumber);
  }

  private void renumber(Invalid invalid) {
    long number = identity.nextNumber();
    store.enqueue(number, "");
    RejectedEvent old = invalid.rejected();
    putInvalid(
        new Invalid(
            new RejectedEvent(number, old.event(), old.problem()),
            invalid.superseded(),
            invalid.sentAs()));
  }
}
