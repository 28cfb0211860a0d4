package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import io.varve.client.OverloadedException;
import io.varve.client.json.EventJson;
import io.varve.client.localfirst.StoreThread.RefusedException;
import io.varve.sources.Intents;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.h2.mvstore.Cursor;

/**
 * The buffer's own events until they have landed: numbered, in order, some of them refused by the
 * log. For the store thread only.
 */
final class Outbox {

  private final BufferStore store;
  private final BufferIdentity identity;
  private final OpenSources sources;
  private final long maxPending;
  private final TreeMap<Long, LocalProblem> rejected;

  /**
   * What is in the file.
   *
   * @param sources where its events show
   * @param maxPending how many events may wait
   */
  Outbox(BufferStore store, BufferIdentity identity, OpenSources sources, long maxPending) {
    this.store = store;
    this.identity = identity;
    this.sources = sources;
    this.maxPending = maxPending;
    this.rejected = new TreeMap<>(store.problems());
  }

  /** How many numbers have not landed, and how many events are kept beside them as invalid. */
  long pending() {
    return store.queueSize() + store.invalidCount();
  }

  // --- appending ---

  /** Gives an event its number and queues it. */
  long append(NewEvent event, String json) {
    if (pending() >= maxPending) {
      throw new RefusedException(
          new OverloadedException(
              "maxPending: "
                  + maxPending
                  + " events of this buffer have not landed yet, and that is its limit",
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

  /** Queues what is pushed for an intent. */
  void append(NewEvent intent) {
    long unused = append(intent, EventJson.writeExactly(intent));
  }

  // --- pushing ---

  /** The next run: at most so many events and bytes, but one in any case; none if none may go. */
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

  /** A run is about to be sent; returns the highest number that may have been sent before. */
  long sending(PushRun run) {
    long before = store.sentNumber();
    if (run.bufferId().equals(identity.bufferId()) && run.last() > before) {
      store.sentNumber(run.last());
    }
    return before;
  }

  /**
   * The log had another copy's events under some numbers of a run; the others of it have landed.
   */
  void landedBut(PushRun run, long first, long last) {
    for (long number = run.first();
        run.bufferId().equals(identity.bufferId()) && number <= run.last();
        number++) {
      if (number < first || number > last) {
        // Position 0 keeps it from being held on top, from where a move would send it again.
        landed(number, 0);
      }
    }
  }

  /**
   * Everything up to a number is in the log.
   *
   * @param positions where each of the run's events is; 0 for a void
   * @return whether there are numbers in the log that this buffer has not given: another copy of
   *     the buffer has used them
   */
  boolean landed(PushRun run, long through, Map<Long, Long> positions) {
    if (!run.bufferId().equals(identity.bufferId())) {
      return false;
    }
    sources.together(
        () -> {
          for (long number = run.first(); number <= Math.min(through, run.last()); number++) {
            landed(number, positions.getOrDefault(number, 0L));
          }
        });
    return through > identity.lastNumber();
  }

  private void landed(long number, long position) {
    String json = store.queued(number).orElse("");
    boolean cameBack = store.seen(number);
    store.dequeue(number);
    rejected.remove(number);
    if (!json.isEmpty()) {
      sources.landed(json, number, position, cameBack);
    }
  }

  // --- what the log refuses ---

  /** The log refuses the first event of a run for good. */
  void reject(PushRun run, LocalProblem problem) {
    long number = run.first();
    if (!run.bufferId().equals(identity.bufferId()) || store.queued(number).isEmpty()) {
      return;
    }
    Optional<NewEvent> intent = queuedEvent(number).filter(event -> Intents.areIn(event.source()));
    if (intent.isPresent()) {
      // The refusal is its verdict, so it holds back nothing.
      var unused = makeVoid(number);
      String reason = problem.code() + ": " + problem.detail();
      sources.together(() -> sources.intents().refused(intent.get().id(), reason));
    } else if (problem.rule().isPresent()) {
      // It breaks its schema: its number goes out as a void, so that it holds back no other.
      makeVoid(number)
          .ifPresent(event -> store.putInvalid(new RejectedEvent(number, event, problem)));
    } else {
      rejected.put(number, problem);
      store.problem(number, problem);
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
    List<RejectedEvent> all = new ArrayList<>(store.invalid());
    rejected.forEach(
        (number, problem) ->
            store
                .queued(number)
                .ifPresent(
                    json -> all.add(new RejectedEvent(number, EventJson.read(json), problem))));
    all.sort(Comparator.comparingLong(RejectedEvent::clientSequence));
    return all;
  }

  /** Makes a rejected event a void, which takes its number without an event. */
  void discard(long number) {
    if (store.removeInvalid(number)) {
      return;
    }
    if (!rejected.containsKey(number)) {
      throw new RefusedException(
          new IllegalArgumentException(
              "clientSequence: " + number + " is not the number of a rejected event"));
    }
    rejected.remove(number);
    store.clearProblem(number);
    var unused = makeVoid(number);
  }

  /** Returns the event that had the number, which no longer shows. */
  private Optional<NewEvent> makeVoid(long number) {
    Optional<NewEvent> event = queuedEvent(number);
    store.enqueue(number, "");
    event.ifPresent(gone -> sources.dequeued(gone, number));
    return event;
  }

  /** Sends rejected events again; the invalid ones under new numbers, behind all others. */
  void retryRejected() {
    rejected.clear();
    store.clearProblems();
    for (RejectedEvent invalid : takeInvalid()) {
      enqueue(invalid.event(), EventJson.writeExactly(invalid.event()));
    }
  }

  private List<RejectedEvent> takeInvalid() {
    List<RejectedEvent> all = store.invalid();
    all.forEach(invalid -> store.removeInvalid(invalid.clientSequence()));
    return all;
  }

  // --- another buffer id ---

  /** Goes on under a new buffer id, with these events and no others. */
  void restart(List<String> events) {
    store.clearQueue();
    rejected.clear();
    identity.renew();
    for (String json : events) {
      store.enqueue(identity.nextNumber(), json);
    }
    // Their old numbers will be given out again.
    for (RejectedEvent invalid : takeInvalid()) {
      long number = identity.nextNumber();
      store.enqueue(number, "");
      store.putInvalid(new RejectedEvent(number, invalid.event(), invalid.problem()));
    }
  }
}
