package io.varve.node.groups;

import com.google.common.collect.Sets;
import io.varve.node.leader.Leading;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.statemachine.FormatLevel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs all groups of the cluster on its leader, in rounds. Not thread-safe, and without a thread or
 * a clock of its own.
 *
 * <p>A round takes in what consumers have said, plans deliveries, writes the progress, and only
 * then sends anything. So a confirmation is durable, a source's next event follows a durable
 * acknowledgement, and a former leader sends nothing. If a write fails, all is forgotten and every
 * consumer joins again.
 */
final class Coordinator {
  /** Consumers get signs of life, and a lost lead is noticed. */
  static final long LONGEST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Leading leader;
  private final LongSupplier nanoTime;
  private final GroupCounters counters;

  /** In the order in which they use a round's budget. */
  private final Map<GroupKey, RunningGroup> running = new LinkedHashMap<>();

  private @Nullable Journal journal;
  private boolean hasWritten;
  private long seenIndex;
  private long seenDefaultHead;

  Coordinator(Leading leader, LongSupplier nanoTime, GroupCounters counters) {
    this.leader = leader;
    this.nanoTime = nanoTime;
    this.counters = counters;
  }

  // ---- consumers ----

  /** Takes in a consumer's message. One that is refused ends its call. */
  void hear(Worker worker, ConsumeRequest request) {
    if (worker.isOver()) {
      return;
    }
    try {
      if (request.hasJoin()) {
        group(worker.reach.key()).join(worker);
      }
      groupOf(worker).ifPresent(group -> group.hear(worker, request, nanoTime.getAsLong()));
    } catch (ErrorException refused) {
      worker.fail(refused.error());
      lose(worker);
    }
  }

  void leave(Worker worker) {
    groupOf(worker).ifPresent(group -> group.leave(worker));
  }

  void lose(Worker worker) {
    groupOf(worker).ifPresent(group -> group.lose(worker, nanoTime.getAsLong()));
  }

  private Optional<RunningGroup> groupOf(Worker worker) {
    return ifRunning(worker.reach.key());
  }

  // ---- groups ----

  Optional<RunningGroup> ifRunning(GroupKey key) {
    return Optional.ofNullable(running.get(key));
  }

  Collection<RunningGroup> running() {
    return running.values();
  }

  /** A group, loaded if need be; GROUP_NOT_FOUND if there is none. */
  RunningGroup group(GroupKey key) {
    RunningGroup group = running.get(key);
    if (group == null) {
      Group definition = find(key).orElseThrow(key::notFound);
      group = new RunningGroup(definition, journal(), counters, leader::now, nanoTime.getAsLong());
      running.put(key, group);
    }
    return group;
  }

  /** The definition of a group, as new as anything that was acknowledged. Writes nothing. */
  Optional<Group> find(GroupKey key) {
    leader.requireLead();
    leader.requireLevel(FormatLevel.LOGS);
    return GroupRecords.of(leader.defaultLog(), leader.logs())
        .flatMap(records -> records.find(key));
  }

  /** What writes to the groups' log, which must exist. */
  Journal journal() {
    Journal begun = journal;
    if (begun == null) {
      leader.requireLead();
      GroupRecords records = GroupRecords.of(leader.defaultLog(), leader.logs()).orElseThrow();
      begun = new Journal(leader, records);
      journal = begun;
      // A former leader may have ended in the middle of deleting.
      records.removeOrphans(leader::replicate);
    }
    return begun;
  }

  /** Forgets a group with all that it has not written, and ends its consumers' calls. */
  void stop(GroupKey key, Error why) {
    RunningGroup group = running.remove(key);
    if (group != null) {
      group.workers().forEach(worker -> worker.fail(why));
    }
  }

  /** The same for all groups, after anything but an {@link ErrorException} was thrown here. */
  void reset(Error why) {
    List.copyOf(running.keySet()).forEach(key -> stop(key, why));
    journal = null;
  }

  // ---- rounds ----

  /** Runs a round, and returns how long the next can wait if nobody speaks and no log moves. */
  long round() {
    if (!leader.leads()) {
      reset(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node does not lead any more"));
    }
    if (running.isEmpty()) {
      return LONGEST_REST_NANOS;
    }
    Optional<Set<String>> moved = moved();
    Budget budget = new Budget();
    long planned = nanoTime.getAsLong();
    for (RunningGroup group : running.values()) {
      group.lanes().moved(moved);
      group.plan(budget, planned);
    }
    write(running.values().stream().anyMatch(RunningGroup::hasNews));

    long now = nanoTime.getAsLong();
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
   * @param tells whether something is told afterwards, so that the lead must be certain
   */
  void write(boolean tells) {
    List<NewEvent> records = new ArrayList<>();
    running.values().forEach(group -> group.lanes().takeRecords(records));
    if (tells || !records.isEmpty()) {
      journal().commit(records);
      hasWritten |= !records.isEmpty();
    }
  }

  /** Whether progress was written since this was asked last. */
  boolean takeHasWritten() {
    boolean has = hasWritten;
    hasWritten = false;
    return has;
  }

  /** The logs that have moved since the last round; empty = any may have. */
  private Optional<Set<String>> moved() {
    long index = leader.defaultLog().appliedIndex();
    long head = leader.defaultLog().head();
    Optional<Set<String>> moved =
        leader
            .logs()
            .changedAfter(seenIndex)
            .map(
                names ->
                    head == seenDefaultHead ? names : Sets.union(names, Set.of(LogNames.DEFAULT)));
    seenIndex = index;
    seenDefaultHead = head;
    return moved;
  }
}
