package io.varve.client.localfirst;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory log with the real log's rules for origins. Several {@link FakeGateway}s may serve
 * it. Thread-safe.
 */
final class FakeLog {

  /** An element of a push; without an event it is a void. */
  record Element(long clientSeq, @Nullable NewEvent event) {}

  /** The result of a push. */
  record PushResult(long landedThrough, Map<Long, Long> positions, String code, long expectedSeq) {}

  private record Taken(@Nullable NewEvent event, long position) {}

  private long changes;
  private long cutPosition;
  private UUID identity = UUID.randomUUID();
  private final List<Event> events = new ArrayList<>();
  private final Map<String, List<Taken>> origins = new HashMap<>();
  private final Map<String, Long> cutAfter = new HashMap<>();
  private final Map<String, Long> versions = new HashMap<>();

  synchronized UUID identity() {
    return identity;
  }

  synchronized long head() {
    return events.size();
  }

  synchronized List<Event> events() {
    return List.copyOf(events);
  }

  /** Simulates a restore up to a position, under a new log identity. */
  synchronized void restore(long toPosition) {
    identity = UUID.randomUUID();
    List<Event> kept = List.copyOf(events.subList(0, (int) toPosition));
    events.clear();
    events.addAll(kept);
    origins.values().forEach(taken -> taken.removeIf(one -> one.position() > toPosition));
    versions.clear();
    kept.forEach(event -> versions.put(event.source(), event.version()));
    changes++;
    notifyAll();
  }

  /** Simulates a restore to a chosen position, from a backup that ends at {@code backedUp}. */
  synchronized void cut(long toPosition, long backedUp) {
    Map<String, Long> numbers = new HashMap<>();
    origins.forEach((origin, taken) ->
        numbers.put(origin, taken.stream().filter(one -> one.position() <= backedUp).count()));
    restore(toPosition);
    cutPosition = toPosition;
    origins.forEach((origin, taken) -> {
      cutAfter.put(origin, (long) taken.size());
      while (taken.size() < numbers.getOrDefault(origin, 0L)) {
        taken.add(new Taken(null, 0));
      }
    });
  }

  synchronized long cutPosition() {
    return cutPosition;
  }

  synchronized Optional<Long> cutAfter(String clientId, String bufferId) {
    return Optional.ofNullable(cutAfter.get(clientId + "|" + bufferId));
  }

  /** Drops an origin's sequence numbers starting at {@code from}, which a real log never does. */
  synchronized void forget(String clientId, String bufferId, long from) {
    List<Taken> taken = origins.get(clientId + "|" + bufferId);
    taken.subList((int) from - 1, taken.size()).clear();
  }

  /** Appends an event as another writer. */
  synchronized long append(NewEvent event) {
    return record(event, "", "", 0);
  }

  synchronized long landedThrough(String clientId, String bufferId) {
    return origins.getOrDefault(clientId + "|" + bufferId, List.of()).size();
  }

  synchronized PushResult push(String clientId, String bufferId, List<Element> run) {
    List<Taken> taken = origins.getOrDefault(clientId + "|" + bufferId, new ArrayList<>());
    long known = taken.size();
    if (run.get(0).clientSeq() > known + 1) {
      return new PushResult(known, Map.of(), "SEQUENCE_GAP", known + 1);
    }
    for (Element element : run) {
      if (element.clientSeq() <= known) {
        NewEvent before = taken.get((int) element.clientSeq() - 1).event();
        if (!Optional.ofNullable(before).equals(Optional.ofNullable(element.event()))) {
          return new PushResult(known, Map.of(), "ORIGIN_DIVERGED", 0);
        }
      }
    }
    Map<Long, Long> positions = new HashMap<>();
    origins.put(clientId + "|" + bufferId, taken);
    for (Element element : run) {
      if (element.clientSeq() > known) {
        NewEvent event = element.event();
        long position = event == null ? 0 : record(event, clientId, bufferId, element.clientSeq());
        taken.add(new Taken(event, position));
      }
      positions.put(element.clientSeq(), taken.get((int) element.clientSeq() - 1).position());
    }
    return new PushResult(taken.size(), positions, "", 0);
  }

  private long record(NewEvent event, String clientId, String bufferId, long clientSeq) {
    long version = versions.merge(event.source(), 1L, Long::sum);
    events.add(
        new Event(
            events.size() + 1,
            event.source(),
            version,
            event.type(),
            event.sourceType(),
            event.streamType(),
            event.streamId(),
            event.tags(),
            event.key(),
            event.tombstone(),
            event.data(),
            event.contentType(),
            event.metadata(),
            event.occurred(),
            Instant.ofEpochSecond(events.size()),
            event.id(),
            clientId,
            bufferId,
            clientSeq));
    changes++;
    notifyAll();
    return events.size();
  }

  /** Waits for a change since {@code seen}, or until the timeout. */
  synchronized void await(long seen, long millis) throws InterruptedException {
    long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (changes == seen) {
      long left = until - System.nanoTime();
      if (left <= 0) {
        return;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  synchronized long changes() {
    return changes;
  }

  synchronized void wake() {
    changes++;
    notifyAll();
  }
}
