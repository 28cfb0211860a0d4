package io.varve.node.groups;

import com.google.common.collect.Iterators;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Holds one group's loaded lanes and schedules them round-robin. Idle lanes are evicted. Not
 * thread-safe.
 */
final class Lanes {
  private static final long KEPT_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The cost of loading a lane, in event reads. */
  private static final int LOADING = 32;

  private final Group group;
  private final GroupKey key;
  private final GroupRecords records;

  private final Map<String, Lane> lanes = new HashMap<>();

  /** Lanes with work, in round-robin order. */
  private final Set<Lane> due = new LinkedHashSet<>();

  /** Lanes that may have a record to write. */
  private final Set<Lane> touched = new LinkedHashSet<>();

  /** Logs that may have changed. */
  private final Set<String> moved = new LinkedHashSet<>();

  /** The logs remaining in the current full scan; {@code lostTrack} requests another. */
  private Iterator<String> unseen = Collections.emptyIterator();

  /** Lanes that have suspects, in round-robin order. */
  private final Set<Lane> suspect = new LinkedHashSet<>();

  /** Lanes that have deferred sources, in round-robin order. */
  private final Set<Lane> deferring = new LinkedHashSet<>();

  /**
   * The logs that are being moved. Their loaded lanes only take answers, and no others are loaded.
   */
  private final Set<String> sealed = new HashSet<>();

  /** Logs found unsealed in {@link #moveEpoch}, which saves a catalog read for each change. */
  private final Set<String> unsealed = new HashSet<>();

  private long moveEpoch;

  private record Retry(long parkedMicros, String log) {}

  /** One entry for each log in {@link #retrying}, so that its lane need not stay loaded. */
  private final Queue<Retry> retries =
      new PriorityQueue<>(Comparator.comparingLong(Retry::parkedMicros));

  private final Set<String> retrying = new HashSet<>();

  /** Sources parked up to this time are due for a retry. */
  private long retryUpToMicros;

  /** Whether lanes still hold the deliveries of the previous leader. */
  private boolean holding = true;

  private boolean lostTrack = true;
  private long sweptNanos;

  Lanes(Group group, GroupRecords records, long nowNanos) {
    this.group = group;
    this.key = GroupKey.of(group.getName());
    this.records = records;
    this.sweptNanos = nowNanos;
  }

  /** Records which logs have changed; empty if unknown. */
  void moved(Optional<Set<String>> logs) {
    lostTrack |= logs.isEmpty();
    if (key.isPrefix()) {
      logs.ifPresent(names -> names.stream().filter(key::covers).forEach(moved::add));
    } else if (logs.filter(names -> names.contains(key.logs())).isPresent()) {
      moved.add(key.logs());
    }
  }

  /** Whether {@link #look} has logs left to check. */
  boolean hasUnseen() {
    return lostTrack || unseen.hasNext() || !moved.isEmpty();
  }

  /** Checks the changed logs for work. */
  void look(RoundBudget budget) {
    if (lostTrack && !unseen.hasNext()) {
      lostTrack = false;
      moved.addAll(sealed);
      unseen = records.logs(GroupTarget.whole(key)).toList().iterator();
    }
    // Leave half of the budget for deliveries.
    for (int looks = 0; looks < 128 && (unseen.hasNext() || !moved.isEmpty()); looks++) {
      String log =
          moved.isEmpty() || (looks % 2 == 0 && unseen.hasNext())
              ? unseen.next()
              : Iterators.getNext(Iterators.consumingIterator(moved.iterator()), "");
      boolean known = lanes.containsKey(log);
      budget.spend(known ? 1 : LOADING);
      checkSeal(log);
      unlessDropped(log, () -> lane(log).ifPresent(lane -> looked(lane, known)));
    }
  }

  private void checkSeal(String log) {
    long epoch = records.moveEpoch();
    if (epoch != moveEpoch) {
      moveEpoch = epoch;
      unsealed.clear();
    }
    if (unsealed.contains(log)) {
      return;
    }
    if (records.isSealed(log)) {
      sealed.add(log);
      due.remove(lanes.get(log));
      suspect.remove(lanes.get(log));
      deferring.remove(lanes.get(log));
    } else {
      sealed.remove(log);
      unsealed.add(log);
    }
  }

  private void looked(Lane lane, boolean known) {
    lane.moved();
    if (group.hasRetryParked() && !retrying.contains(lane.logName())) {
      lane.retryParked(retryUpToMicros);
    }
    touch(lane);
    if (!known && lane.isIdle()) {
      forget(lane.logName());
    }
  }

  /** Has {@link #look} retry the sources whose {@code retry_parked} interval is over. */
  void retryParked(long nowMicros) {
    retryUpToMicros =
        nowMicros - TimeUnit.NANOSECONDS.toMicros(GroupRequests.nanos(group.getRetryParked()));
    while (!retries.isEmpty() && retries.element().parkedMicros() <= retryUpToMicros) {
      String log = retries.remove().log();
      retrying.remove(log);
      moved.add(log);
    }
  }

  /** Releases the unclaimed deliveries of the previous leader, also in lanes loaded later. */
  void stopHolding() {
    if (holding) {
      holding = false;
      for (Lane lane : lanes.values()) {
        lane.releaseHeld();
        touch(lane);
      }
    }
  }

  /** The lane of a log, loaded if need be; empty if there is no such log. */
  Optional<Lane> lane(String log) {
    return Optional.ofNullable(
        lanes.computeIfAbsent(
            log,
            name ->
                records
                    .log(name)
                    .filter(any -> !records.isSealed(name))
                    .map(reader -> load(name, reader))
                    .orElse(null)));
  }

  private Lane load(String name, LogReader log) {
    Lane lane = new Lane(group, name, log, records);
    if (!holding) {
      lane.releaseHeld();
    }
    return lane;
  }

  /** Unloads a log's lane, discarding unwritten progress. */
  void forget(String log) {
    Lane lane = lanes.remove(log);
    due.remove(lane);
    touched.remove(lane);
    deferring.remove(lane);
    suspect.remove(lane);
  }

  /** Whether the lane is still loaded. */
  boolean has(Lane lane) {
    return lane.equals(lanes.get(lane.logName()));
  }

  /** Marks a lane as changed and queues it if it has work. A queued lane keeps its place. */
  void touch(Lane lane) {
    if (has(lane)) {
      touched.add(lane);
      if (sealed.contains(lane.logName())) {
        return;
      }
      if (lane.hasWork()) {
        due.add(lane);
      }
      if (lane.hasDeferred()) {
        deferring.add(lane);
      }
      if (lane.hasSuspects()) {
        suspect.add(lane);
      }
      if (group.hasRetryParked() && !retrying.contains(lane.logName())) {
        lane.firstParkedMicros()
            .ifPresent(micros -> {
              retrying.add(lane.logName());
              retries.add(new Retry(micros, lane.logName()));
            });
      }
    }
  }

  /** Runs work that reads a log, and discards the log's lane if it was dropped meanwhile. */
  void unlessDropped(String log, Runnable work) {
    try {
      work.run();
    } catch (LogGoneException | StoreException e) {
      // Missing rows are not corruption if the log was dropped.
      if (records.log(log).isPresent()) {
        throw e;
      }
      forget(log);
    }
  }

  List<Lane> withSuspects() {
    return List.copyOf(suspect);
  }

  /** Passes a lane's next suspect to {@code outlet}, and moves the lane to the end of the queue. */
  void takeSuspect(Lane lane, RoundBudget budget, Consumer<Lane.Parcel> outlet) {
    suspect.remove(lane);
    unlessDropped(lane.logName(), () -> lane.takeSuspect(budget).ifPresent(outlet));
    touch(lane);
  }

  List<Lane> withDeferred() {
    deferring.removeIf(lane -> !lane.hasDeferred());
    return List.copyOf(deferring);
  }

  /** Like {@link #takeSuspect}, for an event that only other consumers have deferred. */
  void takeDeferred(
      Lane lane, ConsumerSession consumer, RoundBudget budget, Consumer<Lane.Parcel> outlet) {
    deferring.remove(lane);
    unlessDropped(lane.logName(), () -> lane.takeDeferred(consumer, budget).ifPresent(outlet));
    touch(lane);
  }

  int dueCount() {
    return due.size();
  }

  /** Dequeues the next lane; {@link #touch} requeues it. */
  Lane takeDue() {
    Iterator<Lane> turns = due.iterator();
    Lane first = turns.next();
    turns.remove();
    return first;
  }

  boolean hasWork(Predicate<String> inLog) {
    return hasUnseen() || due.stream().map(Lane::logName).anyMatch(inLog);
  }

  boolean areIdleFor(ConsumerSession consumer) {
    GroupTarget reach = consumer.reach;
    return !hasUnseen()
        && sealed.stream().noneMatch(reach::includes)
        && lanes.values().stream()
            .allMatch(lane -> lane.isIdleFor(consumer) || !reach.includes(lane.logName()));
  }

  /** See {@link Lane#saveDelivered}. */
  void saveDelivered() {
    lanes.values().forEach(Lane::saveDelivered);
    touched.addAll(lanes.values());
  }

  /** Collects the due progress records and treats them as written. */
  void takeRecords(List<NewEvent> into) {
    touched.forEach(lane -> lane.takeRecord().ifPresent(into::add));
    touched.clear();
  }

  /** Periodically evicts idle lanes. All progress must be written first. */
  void sweep(long nowNanos) {
    if (nowNanos - sweptNanos > KEPT_IDLE_NANOS) {
      sweptNanos = nowNanos;
      lanes.values().removeIf(Lane::isIdle);
      unsealed.clear();
    }
  }
}
