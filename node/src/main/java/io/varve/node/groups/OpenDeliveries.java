package io.varve.node.groups;

import com.google.common.collect.Iterables;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.Verdict;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group's unanswered deliveries, and what follows from an answer, a timeout or a lost consumer.
 * Not thread-safe.
 */
final class OpenDeliveries {
  private static final Logger LOG = LoggerFactory.getLogger(OpenDeliveries.class);

  /** How long a resumable consumer can claim its deliveries. */
  static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A stall this long can make a handler's own calls to the cluster fail. */
  private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** A delivery without its events. */
  private static final class Open {
    final long number;
    final Lane lane;
    final PendingSource source;
    final List<Long> firstVersions;
    final long lastVersion;
    ConsumerSession worker;

    /** Whether only this delivery can have caused its loss or timeout. */
    boolean isolated;

    /** Whether an outage or a leader change may cause it to fail. That costs no attempt. */
    boolean interrupted;

    long deadlineNanos;

    Open(long number, Lane lane, Lane.Parcel parcel, ConsumerSession worker) {
      this.number = number;
      this.lane = lane;
      this.source = parcel.of();
      this.firstVersions = parcel.firstVersions();
      this.lastVersion = parcel.lastVersion();
      this.worker = worker;
      this.isolated =
          worker.reserved
              && !worker.frozen
              && (!worker.isSilent() || source.equals(worker.timedOut));
    }
  }

  private record Pause(long untilNanos, Lane lane, PendingSource source) {}

  private final Group group;
  private final Lanes lanes;
  private final GroupCounters counters;
  private final LongSupplier wallMicros;
  private final long answerNanos;

  /** By delivery number. All share one timeout, so insertion order is deadline order. */
  private final Map<Long, Open> open = new LinkedHashMap<>();

  /** Like {@link #open}, for resumable consumers whose streams have broken. */
  private final Map<Long, Open> detached = new LinkedHashMap<>();

  /** Deliveries planned in this round. Their timeout starts when they are sent. */
  private final List<Open> unsent = new ArrayList<>();

  private final List<Map.Entry<Lane, PendingSource>> withheld = new ArrayList<>();

  private final Queue<Pause> pauses =
      new PriorityQueue<>((a, b) -> Long.signum(a.untilNanos() - b.untilNanos()));

  OpenDeliveries(Group group, Lanes lanes, GroupCounters counters, LongSupplier wallMicros) {
    this.group = group;
    this.lanes = lanes;
    this.counters = counters;
    this.wallMicros = wallMicros;
    this.answerNanos = GroupRequests.nanos(group.getTimeToAnswer());
  }

  void add(long number, Lane lane, Lane.Parcel parcel, ConsumerSession worker) {
    parcel.of().deliveredAs = GroupEvents.formOf(parcel.events().get(0));
    lane.setDelivery(parcel.of(), worker.resumable ? number : 0);
    worker.opened(parcel.of());
    unsent.add(new Open(number, lane, parcel, worker));
  }

  /**
   * Offers a parcel that was not delivered again in the next round, without counting an attempt.
   */
  void withhold(Lane lane, Lane.Parcel parcel) {
    withheld.add(Map.entry(lane, parcel.of()));
  }

  void sent(long nowNanos) {
    withheld.forEach(one -> pauses.add(new Pause(nowNanos, one.getKey(), one.getValue())));
    withheld.clear();
    unsent.forEach(delivery -> startTimeout(delivery, nowNanos));
    unsent.clear();
  }

  private void startTimeout(Open delivery, long nowNanos) {
    open.remove(delivery.number);
    delivery.deadlineNanos = nowNanos + answerNanos;
    open.put(delivery.number, delivery);
  }

  /** Moves a delivery to a consumer's new stream, if it is still open or held. */
  void claim(ConsumerSession worker, Claim claim, long nowNanos) {
    String log = claim.getLog();
    if (!worker.reach.includes(log)) {
      return;
    }
    Open known = open.getOrDefault(claim.getDelivery(), detached.get(claim.getDelivery()));
    if (known == null) {
      lanes.unlessDropped(
          log, () -> lanes.lane(log).ifPresent(lane -> claimHeld(worker, claim, lane, nowNanos)));
    } else if (known.lane.logName().equals(log)) {
      detached.remove(known.number);
      known.worker.closed(known.source);
      known.worker = worker;
      known.isolated = false;
      keep(known, nowNanos);
    }
  }

  private void claimHeld(ConsumerSession worker, Claim claim, Lane lane, long nowNanos) {
    lanes.touch(lane);
    lane.claim(claim)
        .ifPresent(parcel -> {
          Open held = new Open(claim.getDelivery(), lane, parcel, worker);
          held.interrupted = true;
          keep(held, nowNanos);
        });
  }

  private void keep(Open delivery, long nowNanos) {
    delivery.worker.opened(delivery.source);
    delivery.worker.nextResponse().addKept(delivery.number);
    startTimeout(delivery, nowNanos);
  }

  /** Applies the answer at {@code index} of a message, and confirms it or reports it as late. */
  void answer(ConsumerSession worker, Answer answer, int index, long nowNanos) {
    Open delivery = open.get(answer.getDelivery());
    if (delivery == null || !worker.reach.includes(delivery.lane.logName())) {
      worker.nextResponse().addLate(answer.getDelivery());
      return;
    }
    int events = delivery.firstVersions.size();
    if (answer.getHandled() >= events) {
      throw Fields.invalid(
          "answers[" + index + "].handled",
          "is " + answer.getHandled() + "; it must be below the delivery's " + events + " events");
    }
    worker.nextResponse().addConfirmed(delivery.number);
    if (answer.getVerdict() == Verdict.VERDICT_MORE_TIME) {
      startTimeout(delivery, nowNanos);
      return;
    }
    boolean all = answer.getVerdict() == Verdict.VERDICT_ACKNOWLEDGE;
    counters.acknowledged().inc(all ? events : answer.getHandled());
    delivery.lane.advance(
        delivery.source,
        all ? delivery.lastVersion + 1 : delivery.firstVersions.get(answer.getHandled()));
    if (answer.getVerdict() == Verdict.VERDICT_REFUSE) {
      // The event has not crashed this consumer.
      delivery.source.suspect = false;
      fail(
          delivery,
          answer.getError().isEmpty() ? "refused without a reason" : answer.getError(),
          nowNanos);
    } else if (answer.getVerdict() == Verdict.VERDICT_DEFER) {
      defer(delivery, answer.getError());
    } else {
      requeue(delivery);
    }
  }

  /** Takes a consumer's deliveries back without counting an attempt. */
  void handBack(ConsumerSession worker) {
    of(worker).forEach(this::requeue);
  }

  /** Fails the deliveries of a broken stream, or holds them if it is resumable. */
  void disconnected(ConsumerSession worker, long nowNanos) {
    for (Open delivery : of(worker)) {
      if (worker.resumable) {
        open.remove(delivery.number);
        delivery.deadlineNanos = nowNanos + HOLD_NANOS;
        detached.put(delivery.number, delivery);
      } else {
        lose(delivery, nowNanos);
      }
    }
  }

  private List<Open> of(ConsumerSession worker) {
    return worker.open == 0
        ? List.of()
        : open.values().stream().filter(delivery -> delivery.worker.equals(worker)).toList();
  }

  /** Ends the deliveries of lanes that were unloaded. */
  void cancelUnloaded() {
    for (Open delivery :
        Stream.concat(open.values().stream(), detached.values().stream())
            .filter(one -> !lanes.has(one.lane))
            .toList()) {
      delivery.worker.cancel(delivery.number);
      close(delivery);
    }
  }

  /** Extends all timeouts by a stall of the leader. */
  void stalled(long nanos) {
    boolean outage = nanos >= Math.min(OUTAGE_NANOS, answerNanos / 2);
    for (Open delivery : Iterables.concat(open.values(), detached.values())) {
      delivery.deadlineNanos += nanos;
      delivery.interrupted |= outage;
    }
  }

  /** Fails overdue deliveries, and ends backoffs. */
  void expire(long nowNanos) {
    // The hold counts towards the backoff.
    overdue(detached, nowNanos).forEach(delivery -> lose(delivery, nowNanos - HOLD_NANOS));
    overdue(open, nowNanos).forEach(delivery -> timeOut(delivery, nowNanos));
    while (!pauses.isEmpty() && pauses.element().untilNanos() - nowNanos <= 0) {
      Pause over = pauses.remove();
      over.lane().goOn(over.source());
      lanes.touch(over.lane());
    }
  }

  private static List<Open> overdue(Map<Long, Open> deliveries, long nowNanos) {
    return deliveries.values().stream()
        .takeWhile(delivery -> delivery.deadlineNanos - nowNanos <= 0)
        .toList();
  }

  private void timeOut(Open delivery, long nowNanos) {
    ConsumerSession worker = delivery.worker;
    worker.frozen |=
        (worker.open > 1 && nowNanos - worker.receivedNanos >= answerNanos / 2)
            || (worker.isSilent() && !delivery.source.equals(worker.timedOut));
    worker.timedOut = delivery.source;
    worker.cancel(delivery.number);
    if (worker.frozen || delivery.source.suspect || delivery.firstVersions.size() > 1) {
      suspect(delivery);
    }
    fail(
        delivery,
        named(worker)
            + " did not answer within "
            + TimeUnit.NANOSECONDS.toMillis(answerNanos)
            + " ms",
        nowNanos);
  }

  private void lose(Open delivery, long nowNanos) {
    suspect(delivery);
    fail(delivery, named(delivery.worker) + " was lost before it answered", nowNanos);
  }

  /** Keeps the coming failure from counting towards parking if another event may have caused it. */
  private static void suspect(Open delivery) {
    if (!delivery.isolated && !delivery.interrupted) {
      PendingSource source = delivery.source;
      source.losses++;
      source.suspect = source.losses >= Isolation.LOSSES_OF_SUSPECT;
      source.singlyUpTo = Math.max(source.singlyUpTo, delivery.lastVersion);
    }
  }

  private static String named(ConsumerSession worker) {
    return worker.name.isEmpty() ? "the consumer" : "the consumer '" + worker.name + "'";
  }

  private void close(Open delivery) {
    open.remove(delivery.number);
    detached.remove(delivery.number);
    delivery.worker.closed(delivery.source);
    delivery.lane.setDelivery(delivery.source, 0);
  }

  private void requeue(Open delivery) {
    close(delivery);
    delivery.lane.goOn(delivery.source);
    lanes.touch(delivery.lane);
  }

  private void defer(Open delivery, String reason) {
    close(delivery);
    Lane lane = delivery.lane;
    lanes.unlessDropped(
        lane.logName(),
        () ->
            lane.defer(
                delivery.source, delivery.worker, shortened(PendingSource.DEFERRED + reason)));
    lanes.touch(lane);
  }

  private void fail(Open delivery, String error, long nowNanos) {
    close(delivery);
    counters.failed().inc();
    Lane lane = delivery.lane;
    PendingSource source = delivery.source;
    if (delivery.interrupted) {
      source.losses++;
    }
    lane.failed(source, shortened(error));
    if (source.failures - source.losses < group.getAttempts()) {
      double doubled =
          Math.scalb((double) GroupRequests.nanos(group.getBackoff()), source.failures - 1);
      long pause = (long) Math.min(doubled, (double) GroupRequests.nanos(group.getMaxBackoff()));
      pauses.add(new Pause(nowNanos + pause, lane, source));
    } else {
      lanes.unlessDropped(lane.logName(), () -> lane.park(source, wallMicros.getAsLong()));
      // Retries of parked sources do not repeat the warning.
      if (lane.isStalled() && source.failures - source.losses == group.getAttempts()) {
        LOG.warn(
            "The {} has stopped delivering from the log {}: it reached its limit of {}"
                + " parked sources",
            GroupKey.of(group.getName()),
            lane.logName(),
            group.getMaxBehind());
      }
    }
    lanes.touch(lane);
  }

  /** Truncates at a character boundary. */
  private static String shortened(String error) {
    CharBuffer text = CharBuffer.wrap(error);
    var _ =
        StandardCharsets.UTF_8
            .newEncoder()
            .encode(text, ByteBuffer.allocate(GroupRequests.ERROR_BYTES), true);
    return error.substring(0, text.position());
  }

  /** Counts each consumer's deliveries in the selected logs. */
  Map<ConsumerSession, Long> countIn(GroupTarget reach) {
    return open.values().stream()
        .filter(delivery -> reach.includes(delivery.lane.logName()))
        .collect(Collectors.groupingBy(delivery -> delivery.worker, Collectors.counting()));
  }

  /** The next times at which {@link #expire} has work; none if nothing is open or backing off. */
  LongStream deadlines() {
    return LongStream.concat(
        Stream.of(open, detached)
            .flatMap(some -> some.values().stream().limit(1))
            .mapToLong(delivery -> delivery.deadlineNanos),
        Stream.ofNullable(pauses.peek()).mapToLong(Pause::untilNanos));
  }
}
