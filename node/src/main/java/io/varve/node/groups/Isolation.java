package io.varve.node.groups;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds the event that crashes consumers. Not thread-safe.
 *
 * <p>A consumer gets one suspect at a time, beside its other work, which clears the innocent ones
 * without delaying anybody. A suspect that is lost again gets a consumer to itself. A log reserves
 * one consumer at a time, and a busy one for at most half of its time.
 */
final class Isolation {
  /** Most crashes have other causes than an event, so one loss makes no suspect. */
  static final int LOSSES_OF_SUSPECT = 2;

  interface Outlet {
    void deliver(ConsumerSession worker, Lane lane, Lane.Parcel parcel);
  }

  private static final class Reservation {
    final ConsumerSession worker;
    final long sinceNanos;
    boolean delivered;

    Reservation(ConsumerSession worker, long sinceNanos) {
      this.worker = worker;
      this.sinceNanos = sinceNanos;
    }
  }

  private final Map<Lane, Reservation> reservations = new HashMap<>();
  private final Lanes lanes;
  private final Collection<ConsumerSession> workers;
  private final Outlet outlet;
  private final long drainTimeoutNanos;

  Isolation(
      Lanes lanes, Collection<ConsumerSession> workers, Outlet outlet, long drainTimeoutNanos) {
    this.lanes = lanes;
    this.workers = workers;
    this.outlet = outlet;
    this.drainTimeoutNanos = drainTimeoutNanos;
  }

  /**
   * Delivers suspects, and reserves consumers for them. Call before the round's other deliveries.
   */
  void reserve(RoundBudget budget, long nowNanos) {
    reservations
        .entrySet()
        .removeIf(entry -> releaseIfOver(entry.getKey(), entry.getValue(), nowNanos));
    deliver(
        worker ->
            nowNanos - worker.unreservedUntilNanos >= 0 && (worker.open > 0 || worker.canReceive()),
        budget,
        nowNanos);
  }

  /** Gives suspects to the consumers that the round has left without a delivery. */
  void useIdle(RoundBudget budget, long nowNanos) {
    deliver(worker -> worker.open == 0 && worker.canReceive(), budget, nowNanos);
  }

  private boolean releaseIfOver(Lane lane, Reservation reservation, long nowNanos) {
    ConsumerSession worker = reservation.worker;
    long tookNanos = nowNanos - reservation.sinceNanos;
    boolean over =
        worker.isOver()
            || !worker.serves(lane.logName(), workers)
            || (reservation.delivered
                ? worker.open == 0
                : tookNanos > drainTimeoutNanos || !lanes.has(lane));
    if (over) {
      worker.reserved = false;
      worker.unreservedUntilNanos = nowNanos + Math.max(1, tookNanos);
    }
    return over;
  }

  private void deliver(Predicate<ConsumerSession> reservable, RoundBudget budget, long nowNanos) {
    for (Lane lane : lanes.withSuspects()) {
      if (lane.nextSuspect().losses > LOSSES_OF_SUSPECT) {
        deliverAlone(lane, reservable, budget, nowNanos);
      } else {
        leastBusy(lane, worker -> worker.suspect == null && worker.canReceive())
            .ifPresent(worker -> send(worker, lane, budget));
      }
    }
  }

  private void deliverAlone(
      Lane lane, Predicate<ConsumerSession> reservable, RoundBudget budget, long nowNanos) {
    if (!reservations.containsKey(lane)) {
      leastBusy(lane, reservable)
          .ifPresent(worker -> reservations.put(lane, new Reservation(worker, nowNanos)));
    }
    Reservation reservation = reservations.get(lane);
    if (reservation != null) {
      ConsumerSession worker = reservation.worker;
      worker.reserved = true;
      if (worker.open == 0 && worker.canReceive()) {
        reservation.delivered = true;
        send(worker, lane, budget);
      }
    }
  }

  private Optional<ConsumerSession> leastBusy(Lane lane, Predicate<ConsumerSession> eligible) {

    return workers.stream()
        .filter(worker -> !worker.reserved && eligible.test(worker))
        .filter(worker -> worker.serves(lane.logName(), workers))
        .min(Comparator.comparingInt(worker -> worker.open));
  }

  private void send(ConsumerSession worker, Lane lane, RoundBudget budget) {
    lanes.takeSuspect(lane, budget, parcel -> outlet.deliver(worker, lane, parcel));
  }
}
