package io.varve.node.groups;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Events;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.statemachine.StoredEvent;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** A group with consumers or open deliveries. Assigns parcels to consumers. Not thread-safe. */
final class RunningGroup {

  /** Keeps the group loaded between fetch calls. */
  private static final long KEPT_UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Counted for each set of permitted logs, so that one tenant cannot lock out another. */
  private static final int MAX_WORKERS = 10_000;

  private final Group group;
  private final GroupJournal journal;
  private final GroupCounters counters;
  private final InstantSource wall;
  private final Lanes lanes;
  private final OpenDeliveries deliveries;
  private final Isolation isolation;

  /** In the order in which they are offered deliveries. */
  private final Deque<ConsumerSession> workers = new ArrayDeque<>();

  /** Until this time, consumers can claim the deliveries of the previous leader. */
  private long holdsUntilNanos;

  private long usedNanos;

  RunningGroup(
      Group group,
      GroupJournal journal,
      GroupCounters counters,
      InstantSource wall,
      long nowNanos) {
    this.group = group;
    this.journal = journal;
    this.counters = counters;
    this.wall = wall;
    this.lanes = new Lanes(group, journal.records(), nowNanos);
    this.deliveries = new OpenDeliveries(group, lanes, counters, this::wallMicros);
    this.isolation =
        new Isolation(lanes, workers, this::deliver, GroupRequests.nanos(group.getTimeToAnswer()));
    this.holdsUntilNanos = nowNanos + OpenDeliveries.HOLD_NANOS;
    this.usedNanos = nowNanos;
  }

  private long wallMicros() {
    return Math.max(1, ChronoUnit.MICROS.between(Instant.EPOCH, wall.instant()));
  }

  /** The connected consumers, each with its number of open deliveries in the selected logs. */
  Map<ConsumerSession, Long> openPerConsumer(GroupTarget reach) {
    Map<ConsumerSession, Long> open = deliveries.countIn(reach);
    return workers.stream()
        .filter(worker -> !worker.leaves)
        .collect(Collectors.toMap(worker -> worker, worker -> open.getOrDefault(worker, 0L)));
  }

  /** Discards what is in memory of some logs, and cancels their deliveries. Other logs go on. */
  void reload(Set<String> logs) {
    logs.forEach(lanes::forget);
    deliveries.cancelUnloaded();
    lanes.moved(Optional.of(logs));
  }

  boolean hasOpenDeliveries(String log) {
    return !deliveries
        .countIn(new GroupTarget(GroupKey.of(group.getName()), Optional.of(log), any -> true))
        .isEmpty();
  }

  Lanes lanes() {
    return lanes;
  }

  Collection<ConsumerSession> workers() {
    return workers;
  }

  // ---- consumer messages ----

  void join(ConsumerSession worker, List<Claim> claims, long nowNanos) {
    if (workers.size() >= MAX_WORKERS
        && workers.stream()
                .filter(other -> other.reach.mayUse().equals(worker.reach.mayUse()))
                .count()
            >= MAX_WORKERS) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED,
          "the group has " + MAX_WORKERS + " consumers, which is the limit");
    }
    workers.add(worker);
    worker.unreservedUntilNanos = nowNanos;
    if (worker.fetchesUntil.isEmpty()) {
      worker.nextResponse().setGroup(group);
    }
    claims.forEach(claim -> deliveries.claim(worker, claim, nowNanos));
  }

  void onRequest(ConsumerSession worker, ConsumeRequest request, long nowNanos) {
    worker.timedOut = null;
    worker.frozen = false;
    worker.receivedNanos = nowNanos;
    if (worker.credit + request.getCredit() > GroupRequests.MAX_CREDIT) {
      throw Fields.invalid(
          "credit",
          "would raise the unused credit to "
              + (worker.credit + request.getCredit())
              + "; the limit is "
              + GroupRequests.MAX_CREDIT);
    }
    worker.credit += request.getCredit();
    for (int i = 0; i < request.getAnswersCount(); i++) {
      deliveries.answer(worker, request.getAnswers(i), i, nowNanos);
    }
  }

  /** Handles a graceful leave: unanswered deliveries do not count as attempts. */
  void leave(ConsumerSession worker) {
    worker.leaves = true;
    deliveries.handBack(worker);
  }

  void lose(ConsumerSession worker, long nowNanos) {
    if (workers.remove(worker)) {
      deliveries.disconnected(worker, nowNanos);
    }
  }

  /** Takes the time in which the leader could not serve its consumers out of their timeouts. */
  void stalled(long nanos) {
    holdsUntilNanos += nanos;
    deliveries.stalled(nanos);
  }

  // ---- a round ----

  /** Expires overdue deliveries and backoffs, then assigns deliveries as credit allows. */
  void plan(RoundBudget budget, long nowNanos) {
    deliveries.expire(nowNanos);
    if (nowNanos - holdsUntilNanos >= 0) {
      lanes.stopHolding();
    }
    lanes.retryParked(wallMicros());
    isolation.reserve(budget, nowNanos);
    if (room() > 0) {
      lanes.look(budget);
      lanes.withDeferred().forEach(lane -> handOutDeferred(lane, budget));
      handOut(budget);
      isolation.useIdle(budget, nowNanos);
    }
    workers.forEach(worker -> conclude(worker, nowNanos));
  }

  private int room() {
    return workers.stream()
        .filter(ConsumerSession::hasCapacity)
        .mapToInt(worker -> worker.credit)
        .sum();
  }

  /**
   * Each log with work gets an equal share of the credit, so that no tenant waits behind another.
   */
  private void handOut(RoundBudget budget) {
    int room = room();
    List<Lane> served = new ArrayList<>();
    for (int turns = lanes.dueCount(); turns > 0 && room > 0 && !budget.isSpent(); turns--) {
      Turn turn = new Turn(lanes.takeDue(), Math.max(1, room / turns));
      lanes.unlessDropped(turn.lane.logName(), () -> turn.lane.deliver(turn, budget));
      if (turn.taken > 0) {
        served.add(turn.lane);
      } else {
        lanes.touch(turn.lane);
      }
      room -= turn.taken;
    }
    // Credit that only some logs may use inflates the shares: who got nothing goes first next time.
    served.forEach(lanes::touch);
  }

  /** Deferred events go first, because fewer consumers can take them. */
  private void handOutDeferred(Lane lane, RoundBudget budget) {
    List<ConsumerSession> candidates = workers.stream().filter(lane::hasDeferredFor).toList();
    for (ConsumerSession worker : candidates) {
      while (worker.hasCapacity()
          && worker.serves(lane.logName(), candidates)
          && lanes.has(lane)
          && lane.hasDeferredFor(worker)
          && !budget.isSpent()) {
        lanes.takeDeferred(lane, worker, budget, parcel -> deliver(worker, lane, parcel));
      }
    }
  }

  /** Gives one lane's parcels to the consumers in rotation. */
  private final class Turn implements Lane.Outlet {
    final Lane lane;
    final int share;
    int taken;

    Turn(Lane lane, int share) {
      this.lane = lane;
      this.share = share;
    }

    @Override
    public int room() {
      for (int asked = 0; asked < workers.size() && taken < share; asked++) {
        ConsumerSession first = workers.element();
        if (first.hasCapacity() && first.serves(lane.logName(), workers)) {
          return first.batchEvents;
        }
        workers.add(workers.remove());
      }
      return 0;
    }

    @Override
    public void take(Lane.Parcel parcel) {
      ConsumerSession worker = workers.remove();
      workers.add(worker);
      deliver(worker, lane, parcel);
      taken++;
    }
  }

  private void deliver(ConsumerSession worker, Lane lane, Lane.Parcel parcel) {
    if (parcel.events().stream().anyMatch(worker.guard::stopsAt)) {
      deliveries.withhold(lane, parcel);
      return;
    }
    long number = journal.nextNumber();
    int bytes = 0;
    for (StoredEvent event : parcel.events()) {
      bytes += event.size();
      if (event.isMissing() && parcel.of().failures == 0) {
        counters.missed().inc();
      }
    }
    worker.deliver(
        Delivery.newBuilder()
            .setNumber(number)
            .setLog(lane.logName())
            .setLogIdentity(lane.logIdentity())
            .setGroupId(lane.markId())
            .setAttempt(parcel.of().failures + 1)
            .setUnknownFields(Events.asField(Delivery.EVENTS_FIELD_NUMBER, parcel.events()))
            .build(),
        bytes);
    deliveries.add(number, lane, parcel, worker);
  }

  /**
   * Ends a fetch that has deliveries or has timed out; notifies a stream once the group is idle.
   */
  private void conclude(ConsumerSession worker, long nowNanos) {
    if (worker.fetchesUntil.isPresent()) {
      if (worker.hasDeliveries()
          || (worker.fetchesUntil.getAsLong() - nowNanos <= 0
              && !lanes.hasWork(worker.reach::includes))) {
        worker.leaves = true;
        var _ = worker.nextResponse();
      }
    } else if (worker.open > 0 || !lanes.areIdleFor(worker)) {
      worker.idleReported = false;
    } else if (!worker.idleReported && worker.credit > 0) {
      worker.idleReported = true;
      worker.nextResponse().setIdle(true);
    }
  }

  boolean hasNews() {
    return workers.stream().anyMatch(ConsumerSession::hasNews);
  }

  /** Sends the round's messages once its progress is durable. */
  void release(long nowNanos) {
    deliveries.sent(nowNanos);
    workers.forEach(worker -> worker.send(nowNanos));
    if (!workers.isEmpty() || deliveries.deadlines().findAny().isPresent()) {
      usedNanos = nowNanos;
    }
    workers.removeIf(ConsumerSession::isOver);
    lanes.sweep(nowNanos);
  }

  /** The time until work is due, barring new messages or events, capped at {@code max}. */
  long restNanos(long nowNanos, long max) {
    if (workers.stream()
        .anyMatch(
            worker -> worker.hasCapacity() && lanes.hasWork(log -> worker.serves(log, workers)))) {
      return 0;
    }
    return LongStream.concat(
            deliveries.deadlines(),
            workers.stream().flatMapToLong(worker -> worker.fetchesUntil.stream()))
        .map(time -> Math.max(0, time - nowNanos))
        .reduce(max, Math::min);
  }

  boolean isUnused(long nowNanos) {
    return nowNanos - usedNanos > KEPT_UNUSED_NANOS;
  }
}
