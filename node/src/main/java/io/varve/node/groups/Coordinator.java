package io.varve.node.groups;

import io.varve.node.leader.LeaderContext;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs all consumer groups on the leader, in rounds. Not thread-safe; the caller supplies the
 * thread and the clock.
 *
 * <p>A round handles consumer messages, plans deliveries, writes the progress, and only then sends.
 * Thus confirmations are durable, a source's next event follows a durable acknowledgement, and a
 * former leader sends nothing. If a write fails, all in-memory state is discarded and consumers
 * rejoin.
 */
final class Coordinator {
  /** Maximum pause between rounds, which send heartbeats and detect lost leadership. */
  static final long LONGEST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final LeaderContext leader;
  private final Time time;
  private final long maxGapNanos;
  private final GroupCounters counters;

  /** In the order in which they use a round's budget. */
  private final Map<GroupKey, RunningGroup> running = new LinkedHashMap<>();

  private @Nullable GroupJournal journal;
  private boolean hasWritten;
  private long lastNanos;
  private long seenIndex;
  private long seenMoveEpoch;

  /**
   * Creates a coordinator without running groups.
   *
   * @param maxGapNanos time beyond this between two of its steps counts as a stall of the leader
   */
  Coordinator(LeaderContext leader, Time time, long maxGapNanos, GroupCounters counters) {
    this.leader = leader;
    this.time = time;
    this.maxGapNanos = maxGapNanos;
    this.counters = counters;
    this.lastNanos = time.nanoTime();
  }

  /** Reads the clock, and reports a stall to the groups before anything can expire by it. */
  private long now() {
    long now = time.nanoTime();
    long stall = now - lastNanos - maxGapNanos;
    lastNanos = now;
    if (stall > 0) {
      running.values().forEach(group -> group.stalled(stall));
    }
    return now;
  }

  // ---- consumers ----

  /** Handles a consumer's message. A rejected message fails the call. */
  void onRequest(ConsumerSession worker, ConsumeRequest request) {
    if (worker.isOver()) {
      return;
    }
    try {
      if (request.hasJoin()) {
        groupToJoin(worker).join(worker, request.getJoin().getClaimsList(), now());
      }
      groupOf(worker).ifPresent(group -> group.onRequest(worker, request, now()));
    } catch (ErrorException refused) {
      worker.fail(refused.error());
      lose(worker);
    }
  }

  private RunningGroup groupToJoin(ConsumerSession worker) {
    GroupKey key = worker.reach.key();
    Optional<Group> definition = running.containsKey(key) ? Optional.empty() : find(key);
    // A moved log's groups are deleted with its copy, and must not be reported as missing.
    requireHere(worker);
    return ifRunning(key).orElseGet(() -> load(key, definition.orElseThrow(key::notFound)));
  }

  private void requireHere(ConsumerSession worker) {
    worker.reach.only().ifPresent(leader::requireHere);
  }

  /** Sends the consumers of single logs after those that have moved. */
  private void followMoves() {
    long epoch = leader.logs().moveEpoch();
    if (epoch == seenMoveEpoch) {
      return;
    }
    seenMoveEpoch = epoch;
    for (ConsumerSession worker :
        running.values().stream().flatMap(group -> group.workers().stream()).toList()) {
      try {
        requireHere(worker);
      } catch (ErrorException moved) {
        worker.fail(moved.error());
        lose(worker);
      }
    }
  }

  void leave(ConsumerSession worker) {
    groupOf(worker).ifPresent(group -> group.leave(worker));
  }

  void lose(ConsumerSession worker) {
    worker.fail(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "the call has ended"));
    groupOf(worker).ifPresent(group -> group.lose(worker, now()));
  }

  private Optional<RunningGroup> groupOf(ConsumerSession worker) {
    return ifRunning(worker.reach.key());
  }

  // ---- groups ----

  Optional<RunningGroup> ifRunning(GroupKey key) {
    return Optional.ofNullable(running.get(key));
  }

  Collection<RunningGroup> running() {
    return running.values();
  }

  /** Returns a group, loading it if needed; fails with GROUP_NOT_FOUND if there is none. */
  RunningGroup group(GroupKey key) {
    return ifRunning(key).orElseGet(() -> load(key, find(key).orElseThrow(key::notFound)));
  }

  private RunningGroup load(GroupKey key, Group definition) {
    RunningGroup group = new RunningGroup(definition, journal(), counters, leader::now, now());
    running.put(key, group);
    return group;
  }

  /** Reads a group's definition linearizably. Writes nothing. */
  Optional<Group> find(GroupKey key) {
    leader.requireLead();
    leader.requireLevel(Capability.GROUPS);
    return GroupRecords.of(leader.logs()).flatMap(records -> records.find(key));
  }

  /** Returns the writer of the groups log, which must exist. */
  GroupJournal journal() {
    GroupJournal begun = journal;
    if (begun == null) {
      leader.requireLead();
      GroupRecords records = GroupRecords.of(leader.logs()).orElseThrow();
      begun = new GroupJournal(leader, records);
      journal = begun;
      // A former leader may have stopped partway through a deletion.
      records.removeOrphans(leader::replicate);
    }
    return begun;
  }

  /** Unloads a group, discarding unwritten progress, and fails its consumers' calls. */
  void stop(GroupKey key, Error why) {
    RunningGroup group = running.remove(key);
    if (group != null) {
      group.workers().forEach(worker -> worker.fail(why));
    }
  }

  /** Stops all groups. Required after any exception other than {@link ErrorException}. */
  void reset(Error why) {
    List.copyOf(running.keySet()).forEach(key -> stop(key, why));
    journal = null;
  }

  // ---- rounds ----

  /**
   * Runs a round. Returns the nanoseconds until the next is due, barring new messages or events.
   */
  long round() {
    if (!leader.leads()) {
      reset(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is no longer the leader"));
    }
    if (running.isEmpty()) {
      return LONGEST_REST_NANOS;
    }
    followMoves();
    Optional<Set<String>> moved = moved();
    RoundBudget budget = new RoundBudget();
    long planned = now();
    for (RunningGroup group : running.values()) {
      group.lanes().moved(moved);
      group.plan(budget, planned);
    }
    write(running.values().stream().anyMatch(RunningGroup::hasNews));

    long now = now();
    long rest = LONGEST_REST_NANOS;
    for (RunningGroup group : running.values()) {
      group.release(now);
      rest = group.restNanos(now, rest);
    }
    running.values().removeIf(group -> group.isUnused(now));
    if (budget.isSpent() && running.size() > 1) {
      GroupKey first = running.keySet().iterator().next();
      running.put(first, running.remove(first));
    }
    return rest;
  }

  /**
   * Makes all progress durable.
   *
   * @param responsesFollow whether responses follow, so that leadership must be confirmed
   */
  void write(boolean responsesFollow) {
    List<NewEvent> records = new ArrayList<>();
    running.values().forEach(group -> group.lanes().takeRecords(records));
    if (responsesFollow || !records.isEmpty()) {
      journal().commit(records);
      hasWritten |= !records.isEmpty();
    }
  }

  /** Whether progress was written since the previous call. */
  boolean takeHasWritten() {
    boolean has = hasWritten;
    hasWritten = false;
    return has;
  }

  /** The logs changed since the last round; empty if unknown. */
  private Optional<Set<String>> moved() {
    long index = leader.defaultLog().appliedIndex();
    Optional<Set<String>> moved = leader.logs().changedAfter(seenIndex);
    seenIndex = index;
    return moved;
  }
}
