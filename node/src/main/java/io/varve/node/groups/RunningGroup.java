package io.varve.node.groups;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Events;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.Verdict;
import io.varve.statemachine.LogDroppedException;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group with consumers or open deliveries. Assigns parcels to consumers and handles answers and
 * timeouts. Not thread-safe.
 */
final class RunningGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RunningGroup.class);

  /** Keeps the group loaded between fetch calls. */
  private static final long KEPT_UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int MAX_WORKERS = 10_000;

  /** An unanswered delivery, without its events. */
  private static final class Open {
    final Lane lane;
    final PendingSource source;
    final List<Long> firstVersions;
    final long lastVersion;
    final ConsumerSession worker;
    long deadlineNanos;

    Open(Lane lane, Lane.Parcel parcel, ConsumerSession worker) {
      this.lane = lane;
      this.source = parcel.of();
      this.firstVersions = parcel.firstVersions();
      this.lastVersion = parcel.lastVersion();
      this.worker = worker;
    }
  }

  private record Pause(long untilNanos, Lane lane, PendingSource source) {}

  private final Group group;
  private final GroupJournal journal;
  private final GroupCounters counters;
  private final InstantSource wall;
  private final Lanes lanes;
  private final long answerNanos;

  /** In the order in which they are offered deliveries. */
  private final Deque<ConsumerSession> workers = new ArrayDeque<>();

  /** By delivery number. All share one timeout, so insertion order is deadline order. */
  private final Map<Long, Open> open = new LinkedHashMap<>();

  /** Deliveries planned in this round. Their timeout starts when they are sent. */
  private final Map<Long, Open> unsent = new LinkedHashMap<>();

  private final Queue<Pause> pauses =
      new PriorityQueue<>((a, b) -> Long.signum(a.untilNanos() - b.untilNanos()));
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
    this.answerNanos = GroupRequests.nanos(group.getTimeToAnswer());
    this.usedNanos = nowNanos;
  }

  Group definition() {
    return group;
  }

  Lanes lanes() {
    return lanes;
  }

  Collection<ConsumerSession> workers() {
    return workers;
  }

  // ---- consumer messages ----

  void join(ConsumerSession worker) {
    if (workers.size() == MAX_WORKERS) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED,
          "the group has " + MAX_WORKERS + " consumers, which is the limit");
    }
    workers.add(worker);
    if (worker.fetchesUntil.isEmpty()) {
      worker.tell().setGroup(group);
    }
  }

  void hear(ConsumerSession worker, ConsumeRequest request, long nowNanos) {
    worker.silentIn = Optional.empty();
    if (worker.credit + request.getCredit() > GroupRequests.MAX_CREDIT) {
      throw Fields.invalid(
          "credit",
          "makes "
              + (worker.credit + request.getCredit())
              + " unused; the limit is "
              + GroupRequests.MAX_CREDIT);
    }
    worker.credit += request.getCredit();
    for (int i = 0; i < request.getAnswersCount(); i++) {
      Answer answer = request.getAnswers(i);
      Open delivery = open.get(answer.getDelivery());
      if (delivery == null || !worker.reach.includes(delivery.lane.logName())) {
        worker.tell().addLate(answer.getDelivery());
      } else if (answer.getHandled() >= delivery.firstVersions.size()) {
        throw Fields.invalid(
            "answers[" + i + "].handled",
            "is "
                + answer.getHandled()
                + "; it must be below the delivery's "
                + delivery.firstVersions.size()
                + " events");
      } else {
        open.remove(answer.getDelivery());
        take(answer, delivery, nowNanos);
        worker.tell().addConfirmed(answer.getDelivery());
      }
    }
  }

  private void take(Answer answer, Open delivery, long nowNanos) {
    Verdict verdict = answer.getVerdict();
    if (verdict == Verdict.VERDICT_MORE_TIME) {
      delivery.deadlineNanos = nowNanos + answerNanos;
      open.put(answer.getDelivery(), delivery);
      return;
    }
    boolean all = verdict == Verdict.VERDICT_ACKNOWLEDGE;
    counters.acknowledged().inc(all ? delivery.firstVersions.size() : answer.getHandled());
    delivery.lane.advance(
        delivery.source,
        all ? delivery.lastVersion + 1 : delivery.firstVersions.get(answer.getHandled()));
    if (verdict == Verdict.VERDICT_REFUSE) {
      fail(
          delivery,
          answer.getError().isEmpty() ? "refused without a reason" : answer.getError(),
          nowNanos);
    } else {
      goOn(delivery);
    }
  }

  /** Handles a graceful leave: unanswered deliveries do not count as attempts. */
  void leave(ConsumerSession worker) {
    worker.leaves = true;
    withdraw(worker).forEach(this::goOn);
  }

  /** Fails a lost consumer's open deliveries, since one of them may have crashed it. */
  void lose(ConsumerSession worker, long nowNanos) {
    if (workers.remove(worker)) {
      withdraw(worker)
          .forEach(
              delivery ->
                  fail(
                      delivery,
                      "the consumer " + named(worker) + "was lost before it answered",
                      nowNanos));
    }
  }

  private List<Open> withdraw(ConsumerSession worker) {
    List<Open> its = new ArrayList<>();
    if (worker.open > 0) {
      open.values().removeIf(delivery -> delivery.worker.equals(worker) && its.add(delivery));
    }
    return its;
  }

  private static String named(ConsumerSession worker) {
    return worker.name.isEmpty() ? "" : "'" + worker.name + "' ";
  }

  private void goOn(Open closed) {
    closed.worker.open--;
    closed.lane.goOn(closed.source);
    lanes.touch(closed.lane);
  }

  private void fail(Open closed, String error, long nowNanos) {
    closed.worker.open--;
    counters.failed().inc();
    Lane lane = closed.lane;
    lane.failed(closed.source, shortened(error));
    if (closed.source.failures < group.getAttempts()) {
      double doubled =
          Math.scalb((double) GroupRequests.nanos(group.getBackoff()), closed.source.failures - 1);
      long pause = (long) Math.min(doubled, (double) GroupRequests.nanos(group.getMaxBackoff()));
      pauses.add(new Pause(nowNanos + pause, lane, closed.source));
    } else {
      lane.park(
          closed.source, Math.max(1, ChronoUnit.MICROS.between(Instant.EPOCH, wall.instant())));
      if (lane.isStalled()) {
        LOG.warn(
            "The {} delivers nothing more of the log {}: {} sources are parked, which is its limit",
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
    CoderResult unused =
        StandardCharsets.UTF_8
            .newEncoder()
            .encode(text, ByteBuffer.allocate(GroupRequests.ERROR_BYTES), true);
    return error.substring(0, text.position());
  }

  // ---- a round ----

  /** Expires overdue deliveries and backoffs, then assigns deliveries as credit allows. */
  void plan(RoundBudget budget, long nowNanos) {
    for (Iterator<Open> oldest = open.values().iterator(); oldest.hasNext(); ) {
      Open delivery = oldest.next();
      if (delivery.deadlineNanos - nowNanos > 0) {
        break;
      }
      oldest.remove();
      delivery.worker.silentIn = Optional.of(delivery.lane.logName());
      fail(
          delivery,
          "the consumer "
              + named(delivery.worker)
              + "did not answer within "
              + TimeUnit.NANOSECONDS.toMillis(answerNanos)
              + " ms",
          nowNanos);
    }
    while (!pauses.isEmpty() && pauses.element().untilNanos() - nowNanos <= 0) {
      Pause over = pauses.remove();
      over.lane().goOn(over.source());
      lanes.touch(over.lane());
    }
    workers.forEach(
        worker -> worker.shunned = worker.silentIn.filter(this::hasAnswering).isPresent());
    if (room() > 0) {
      lanes.look(budget);
      handOut(budget);
    }
    workers.forEach(worker -> conclude(worker, nowNanos));
  }

  private boolean hasAnswering(String log) {
    return workers.stream()
        .anyMatch(worker -> worker.silentIn.isEmpty() && worker.reach.includes(log));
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
    for (int turns = lanes.dueCount(); turns > 0 && room > 0 && !budget.isSpent(); turns--) {
      Turn turn = new Turn(lanes.takeDue(), Math.max(1, room / turns));
      try {
        turn.lane.deliver(turn, budget);
        lanes.touch(turn.lane);
      } catch (LogDroppedException | StoreException e) {
        // Missing rows are not corruption if the log was dropped.
        if (journal.records().log(turn.lane.logName()).isPresent()) {
          throw e;
        }
        lanes.forget(turn.lane.logName());
      }
      room -= turn.taken;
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
        if (first.hasCapacity() && first.reach.includes(lane.logName())) {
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
              .setGroupId(group.getId())
              .setAttempt(parcel.of().failures + 1)
              .setUnknownFields(Events.asField(Delivery.EVENTS_FIELD_NUMBER, parcel.events()))
              .build(),
          bytes);
      unsent.put(number, new Open(lane, parcel, worker));
      taken++;
    }
  }

  /**
   * Ends a fetch that has deliveries or has timed out; notifies a stream once the group is idle.
   */
  private void conclude(ConsumerSession worker, long nowNanos) {
    if (worker.fetchesUntil.isPresent()) {
      if (worker.hasDeliveries()
          || (worker.fetchesUntil.getAsLong() - nowNanos <= 0 && !lanes.hasWork(worker.reach))) {
        worker.leaves = true;
        ConsumeResponse.Builder unused = worker.tell();
      }
    } else if (worker.open > 0 || !lanes.areIdle(worker.reach)) {
      worker.toldIdle = false;
    } else if (!worker.toldIdle && worker.credit > 0) {
      worker.toldIdle = true;
      worker.tell().setIdle(true);
    }
  }

  boolean hasNews() {
    return workers.stream().anyMatch(ConsumerSession::hasNews);
  }

  /** Sends the round's messages once its progress is durable. */
  void release(long nowNanos) {
    unsent.values().forEach(delivery -> delivery.deadlineNanos = nowNanos + answerNanos);
    open.putAll(unsent);
    unsent.clear();
    workers.forEach(worker -> worker.send(nowNanos));
    if (!workers.isEmpty() || !open.isEmpty() || !pauses.isEmpty()) {
      usedNanos = nowNanos;
    }
    workers.removeIf(ConsumerSession::isOver);
    lanes.sweep(nowNanos);
  }

  /** The time until work is due, barring new messages or events, capped at {@code max}. */
  long restNanos(long nowNanos, long max) {
    if (workers.stream().anyMatch(worker -> worker.hasCapacity() && lanes.hasWork(worker.reach))) {
      return 0;
    }
    return Stream.of(
            open.values().stream().limit(1).mapToLong(delivery -> delivery.deadlineNanos),
            Stream.ofNullable(pauses.peek()).mapToLong(Pause::untilNanos),
            workers.stream().flatMapToLong(worker -> worker.fetchesUntil.stream()))
        .flatMapToLong(times -> times)
        .map(time -> Math.max(0, time - nowNanos))
        .reduce(max, Math::min);
  }

  boolean isUnused(long nowNanos) {
    return nowNanos - usedNanos > KEPT_UNUSED_NANOS;
  }
}
