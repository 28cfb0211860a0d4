package io.varve.node.groups;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds the event that crashes consumers, by delivering each suspect to a consumer that has no
 * other delivery. Not thread-safe.
 *
 * <p>A log reserves one consumer at a time. A busy consumer is reserved for at most half of its
 * time, so that other sources and tenants go on.
 */
final class Isolation {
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

  /** Ends finished reservations and makes new ones. Call before the round's other deliveries. */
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
            || worker.isSilent()
            || (reservation.delivered
                ? worker.open == 0
                : tookNanos > drainTimeoutNanos || !lanes.has(lane));
    if (over) {
      worker.reserved = false;
      worker.unreservedUntilNanos = nowNanos + Math.max(1, tookNanos);
    }
    return over;
  }

  private void deliver(Predicate<ConsumerSession> eligible, RoundBudget budget, long nowNanos) {
    for (Lane lane : lanes.withSuspects()) {
      if (!reservations.containsKey(lane)) {
        // A silent consumer may be dead, which would be blamed on the suspect.
        workers.stream()
            .filter(
                worker ->
                    !worker.reserved
                        && !worker.isSilent()
                        && eligible.test(worker)
                        && worker.reach.includes(lane.logName()))
            .min(Comparator.comparingInt(worker -> worker.open))
            .ifPresent(worker -> reservations.put(lane, new Reservation(worker, nowNanos)));
      }
      Reservation reservation = reservations.get(lane);
      if (reservation != null) {
        ConsumerSession worker = reservation.worker;
        worker.reserved = true;
        if (worker.open == 0 && worker.canReceive()) {
          reservation.delivered = true;
          lanes.takeSuspect(lane, budget, parcel -> outlet.deliver(worker, lane, parcel));
        }
      }
    }
  }
}
