package io.varve.client.projections;

import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import io.varve.client.Filter;
import io.varve.client.VarveClient;
import io.varve.client.projections.CheckpointCommit.Change;
import io.varve.client.projections.CheckpointCommit.Park;
import io.varve.client.projections.CheckpointCommit.Release;
import io.varve.client.retry.Backoff;
import io.varve.client.text.Printable;
import io.varve.client.text.Warnings;
import io.varve.sources.SystemType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays or skips a partition's parked events on request. Confined to the partition's thread,
 * except for {@link #wake}.
 *
 * @param <T> the store's transaction type
 */
final class ParkedActions<T> {

  private static final Logger LOG = LoggerFactory.getLogger(ParkedActions.class);

  /** How often the store is polled for requests made through other runners. */
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** No action skips these. */
  private static final Optional<Filter> NOTICES =
      Optional.of(Filter.types(SystemType.NOTICE.type()));

  private final VarveClient client;
  private final Projection<T> projection;
  private final OwnedPartition<T> partition;
  private final HandlerCalls<T> handler;
  private final Counters counters;
  private final StartupRetries retries;
  private final StopSignal stop;
  private final Clock clock;
  private volatile boolean woken;
  private long polledNanos;
  private long lookedAheadNanos;

  /** By source, the last notice that was applied ahead of the position. */
  private final Map<String, Long> noticed = new HashMap<>();

  ParkedActions(
      WorkerContext<T> context,
      OwnedPartition<T> partition,
      HandlerCalls<T> handler,
      StopSignal stop) {
    this.clock = context.clock();
    this.retries = context.supervisor().retries;
    this.client = context.client();
    this.projection = context.projection();
    this.partition = partition;
    this.handler = handler;
    this.counters = context.counters();
    this.stop = stop;
    this.lookedAheadNanos = clock.nanoTime() - OwnedPartition.VERIFY_INTERVAL.toNanos();
  }

  /** Makes the next {@link #perform} poll the store. Callable from any thread. */
  void wake() {
    woken = true;
  }

  /** Resumes the parked sources on a runner's first claim, since a restart often brings the fix. */
  void retryAtStart() throws Exception {
    if (retries.isRequested(partition.id())) {
      return;
    }
    List<ParkedSource> resumed =
        partition.allParked().stream()
            .filter(source -> source.action() == ParkedAction.NONE && mayRetry(source))
            .map(
                source ->
                    source.from(
                        source.firstPosition(),
                        source.events(),
                        source.error(),
                        ParkedAction.RESUME))
            .toList();
    if (!resumed.isEmpty()) {
      partition.commit(
          partition.position(),
          resumed.stream().<Change>map(source -> new Park(source, ParkedAction.NONE)).toList(),
          transaction -> {});
      partition.parkAll(resumed);
      partition.report();
    }
    retries.requested(partition.id(), resumed);
  }

  /** Logs why a source is not retried at the start. */
  private boolean mayRetry(ParkedSource source) {
    String reason;
    if (source.error().contains(HandlerCalls.TIMEOUT_SETTING)) {
      reason = "its handler has timed out, which would hold up the other sources again";
    } else if (!projection.skips(source.source()) && !selectsParkedEvents(source)) {
      reason = "this version of the projection would skip some of its parked events";
    } else {
      return true;
    }
    Warnings.warn(
        LOG,
        "{}: source '{}' stays parked until you resume it, because {}",
        partition,
        Printable.line(source.source()),
        reason);
    return false;
  }

  /** After a rollback, the events that a newer version has parked must wait for its successor. */
  private boolean selectsParkedEvents(ParkedSource source) {
    List<Event> events =
        ParkedEvents.read(
                client,
                projection.filter(),
                source.source(),
                source.firstPosition(),
                partition.position())
            .stream()
            .filter(event -> event.position() <= partition.position())
            .toList();
    return !events.isEmpty()
        && events.size() >= Math.min(source.events(), ParkedEvents.SLICE)
        && events.get(0).position() == source.firstPosition()
        && projection.hasHandlerFor(events.get(0));
  }

  /** Performs the requested actions, if woken or if a poll is due. */
  void perform() throws Exception {
    if (partition.parkedSources() == 0
        || !(woken || clock.nanoTime() - polledNanos > INTERVAL_NANOS)) {
      return;
    }
    woken = false;
    polledNanos = clock.nanoTime();
    for (ParkedSource source : partition.verify()) {
      if (projection.skips(source.source())) {
        // Earlier releases passed timer records to every unfiltered handler.
        release(source);
      } else if (source.action() != ParkedAction.NONE) {
        partition.park(source);
        if (source.action() == ParkedAction.SKIP_EVENT) {
          skipEvent(source);
        } else {
          replay(source);
        }
      }
    }
    partition.report();
    retries.update(
        partition.id(),
        source ->
            partition
                .parked(source)
                .filter(left -> left.action() != ParkedAction.NONE)
                .isPresent());
  }

  /** Applies the notices of parked sources that a blocked partition has not reached. */
  void performWhileBlocked() throws Exception {
    if (clock.nanoTime() - lookedAheadNanos > OwnedPartition.VERIFY_INTERVAL.toNanos()) {
      lookedAheadNanos = clock.nanoTime();
      noticed.values().removeIf(position -> position <= partition.position());
      for (ParkedSource source : partition.verify()) {
        long from = Math.max(partition.position(), noticed.getOrDefault(source.source(), 0L)) + 1;
        for (Event notice :
            ParkedEvents.read(client, NOTICES, source.source(), from, partition.position())) {
          try {
            if (notice.isErasureNotice()) {
              handler.commit(
                  partition.position(),
                  List.of(new Park(source.after(notice), ParkedAction.NONE)),
                  List.of(notice),
                  List.of(0));
            }
            noticed.put(source.source(), notice.position());
          } catch (HandlerFailure failure) {
            LOG.warn("{} cannot apply the notice at {}", partition, notice.position(), failure);
            break;
          }
        }
      }
    }
    perform();
  }

  private void skipEvent(ParkedSource source) throws Exception {
    boolean notice =
        ParkedEvents.read(
                client, NOTICES, source.source(), source.firstPosition(), partition.position())
            .stream()
            .anyMatch(
                event ->
                    event.isMissing()
                        || (event.isErasureNotice() && event.position() == source.firstPosition()));
    int skipped = notice ? 0 : 1;
    ParkedSource rest =
        source.from(
            source.firstPosition() + skipped,
            source.events() - skipped,
            source.error(),
            ParkedAction.RESUME);
    partition.commit(new Park(rest, ParkedAction.SKIP_EVENT));
    partition.park(rest);
    counters.skipped.add(skipped);
    woken = true;
  }

  private void release(ParkedSource source) throws Exception {
    partition.commit(new Release(source.source()));
    partition.release(source.source());
    LOG.info("{} unparked source '{}'", partition, Printable.line(source.source()));
  }

  /**
   * Replays one slice per round, so that other sources are not starved; only notices if skipping.
   */
  private void replay(ParkedSource source) throws Exception {
    ParkedAction action = source.action();
    boolean skipping = action == ParkedAction.SKIP_ALL;
    List<Event> events =
        ParkedEvents.read(
            client,
            skipping ? NOTICES : projection.filter(),
            source.source(),
            source.firstPosition(),
            partition.position());
    ParkedSource left = source;
    for (Event event : events) {
      if (event.position() > partition.position()) {
        break;
      }
      if (event.isMissing() || (skipping && !event.isErasureNotice())) {
        try {
          // When skipping, a gap marker stands for notices that may have expired.
          if (event.isMissing()) {
            projection.missing(event);
          }
        } catch (EventsGoneException gone) {
          parkAgain(left, event, gone);
          return;
        }
        left = left.from(event.position() + 1, left.events(), left.error(), action);
        partition.commit(new Park(left, action));
        partition.park(left);
        continue;
      }
      Optional<Throwable> failure = replay(event, left);
      if (stop.isRequested()) {
        return;
      }
      if (failure.isPresent()) {
        parkAgain(left, event, failure.get());
        return;
      }
      left = partition.parked(source.source()).orElseThrow();
    }
    if (events.size() < ParkedEvents.SLICE
        || events.get(events.size() - 1).position() >= partition.position()) {
      release(left);
      counters.skipped.add(skipping ? left.events() : 0);
    } else {
      woken = true;
    }
  }

  private void parkAgain(ParkedSource source, Event at, Throwable why) throws Exception {
    ParkedSource again =
        source.from(at.position(), source.events(), why.toString(), ParkedAction.NONE);
    partition.commit(new Park(again, source.action()));
    partition.park(again);
    String name = Printable.line(source.source());
    Warnings.warn(
        LOG,
        "{} could not replay position {}, so source '{}' stays parked: fix the cause, then restart the runner or resume the source",
        partition,
        at.position(),
        name,
        why);
  }

  /** Applies one parked event with retries, and returns the final failure, if any. */
  private Optional<Throwable> replay(Event event, ParkedSource from) throws Exception {
    ParkedSource after =
        from.from(event.position() + 1, from.events() - 1, from.error(), from.action());
    FailureAction.Attempts attempts = new FailureAction.Attempts(projection);
    // Backing off for each of a thousand sources would hold up every start.
    boolean once = retries.isPending(partition.id(), from.source());
    Backoff backoff = new Backoff(projection.retry(), clock::random);
    while (true) {
      try {
        handler.commit(
            partition.position(),
            List.of(new Park(after, from.action())),
            List.of(event),
            List.of(0));
        partition.park(after);
        counters.applied.increment();
        return Optional.empty();
      } catch (HandlerFailure failure) {
        // The source is already parked, so the limit does not apply; it stays parked on failure.
        if (once || attempts.after(failure, true) != FailureAction.RETRY) {
          return Optional.of(failure.reason());
        }
        stop.pause(backoff.nextSpaced());
        if (stop.isRequested()) {
          return Optional.empty();
        }
        counters.retried.increment();
      }
    }
  }
}
