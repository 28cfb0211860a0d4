package io.varve.statemachine.model;

import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TestRecords;
import io.varve.statemachine.model.Plan.Appends;
import io.varve.statemachine.model.Plan.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs generated histories and compares the results. At the first difference, throws an {@link
 * AssertionError} that contains the history as a transcript.
 */
final class Comparison {

  private Comparison() {}

  /** A Raft log entry; one without a command is internal to Ratis. */
  record LogEntry(long term, long index, Optional<Command> command) {}

  // ---- The model and one replica

  /**
   * Applies a history to the model and a replica. Compares every outcome, and all reads halfway and
   * at the end.
   *
   * <p>A replica's SCOPE_TOO_WIDE is accepted where it is plausible: the log has a small step
   * limit, the model would have evaluated the append's conditions, and the scope's range and labels
   * could exceed the limit.
   */
  static void withModel(Plan plan, Replica replica, Tally tally) {
    tally.nextTry();
    Story story = new Story();
    LogModel model = new LogModel();
    List<LogEntry> log = new ArrayList<>();
    Planner planner = new Planner();
    int middle = (plan.beforeFounding().size() + plan.entries().size()) / 2;
    for (Supplier<Optional<Command>> next : commands(plan, planner, model)) {
      Optional<Command> command = next.get();
      LogEntry entry = new LogEntry(1, (long) log.size(), command);
      log.add(entry);
      story.add(entry);
      if (command.isEmpty()) {
        replica.advance(entry.term(), entry.index());
      } else {
        long headBefore = model.head();
        List<AppendOutcome> actual = deliver(replica, entry);
        List<AppendOutcome> expected =
            model.apply(
                command.get(),
                plausibleBudget(plan.scopeStepLimit(), command.get(), actual, headBefore));
        story.check("outcomes", normalized(expected), normalized(actual));
        tally.count(command.get().getAppendBatch(), expected, headBefore);
      }
      story.check("applied index", entry.index(), replica.appliedIndex());
      if (log.size() == middle) {
        story.checkReads(Reads.all(new ModelReader(model)), Reads.all(replica.reader()));
      }
    }
    story.checkReads(Reads.all(new ModelReader(model)), Reads.all(replica.reader()));
  }

  /** Returns the history's commands, each built lazily from the state it will be applied to. */
  private static List<Supplier<Optional<Command>>> commands(
      Plan plan, Planner planner, LogModel model) {
    List<Supplier<Optional<Command>>> commands = new ArrayList<>();
    for (Entry early : plan.beforeFounding()) {
      if (early instanceof Appends) {
        commands.add(() -> planner.command(early, model));
      }
    }
    commands.add(() -> Optional.of(Planner.founding(plan)));
    for (Entry entry : plan.entries()) {
      commands.add(() -> planner.command(entry, model));
    }
    return commands;
  }

  static LogModel.Budget plausibleBudget(
      long stepLimit, Command command, List<AppendOutcome> claimed, long headBefore) {
    if (stepLimit == Plans.NO_STEP_LIMIT) {
      return LogModel.Budget.UNLIMITED;
    }
    AppendBatch batch = command.getAppendBatch();
    long headAfter =
        headBefore + batch.getAppendsList().stream().mapToLong(Append::getEventsCount).sum();
    return (append, condition) ->
        append < claimed.size()
            && claimed.get(append) instanceof Refused refused
            && refused.refusal() == Refusal.SCOPE_TOO_WIDE
            && refused.field().equals(LogModel.scopeField(condition))
            && maxSteps(batch.getAppends(append).getConditionsList(), headAfter) > stepLimit;
  }

  /**
   * Returns an upper bound on the steps of a leapfrog join. Each round of seeks finds a match or
   * skips at least one position. A seek costs at most one step per event type, or a binary search
   * of a source's versions.
   */
  private static long maxSteps(List<Condition> conditions, long head) {
    long steps = 0;
    for (Condition condition : conditions) {
      ConcurrencyScope scope = condition.getConcurrencyScope();
      long rounds = Math.max(0, head - scope.getAfter()) + 3;
      for (FilterItem item : ModelIndexes.unwrap(scope.getFilter()).getAnyOfList()) {
        long labels = 5L + item.getTagsCount() + item.getFieldsCount();
        long maxSeekCost =
            Math.max(item.getTypesCount(), Long.SIZE - Long.numberOfLeadingZeros(head));
        steps += rounds * labels * Math.max(1, maxSeekCost);
      }
    }
    return steps;
  }

  // ---- Three replicas

  /**
   * Applies a history to three replicas, of which two are restarted, killed, snapshotted and
   * reinstalled on the way. After each of these the entries since the replica's newest snapshot are
   * delivered again, as Ratis does. All give equal outcomes and end with equal state.
   */
  static void replicas(
      Plan plan,
      List<List<Disturbance>> disturbances,
      List<? extends Replica> replicas,
      Tally tally) {
    tally.nextTry();
    Story story = new Story();
    LogModel state = new LogModel();
    Planner planner = new Planner();
    Replica first = replicas.get(0);
    List<LogEntry> log = new ArrayList<>();
    List<List<AppendOutcome>> outcomes = new ArrayList<>();
    long[] snapshots = new long[replicas.size()];
    Arrays.fill(snapshots, -1);
    long term = 1;

    List<Entry> entries = new ArrayList<>(plan.beforeFounding());
    entries.removeIf(entry -> !(entry instanceof Appends));
    int founding = entries.size();
    entries.addAll(plan.entries());
    for (int i = 0; i <= entries.size(); i++) {
      Optional<Command> command;
      if (i == founding) {
        command = Optional.of(Planner.founding(plan));
      } else {
        Entry entry = entries.get(i < founding ? i : i - 1);
        command = planner.command(entry, state);
        term += entry instanceof Appends appends && appends.newLeader() ? 1 : 0;
      }
      LogEntry entry = new LogEntry(term, (long) log.size(), command);
      log.add(entry);
      story.add(entry);
      long head = state.head();
      outcomes.add(deliver(first, entry));
      if (command.isPresent()) {
        state.apply(
            command.get(),
            plausibleBudget(plan.scopeStepLimit(), command.get(), outcomes.get(i), head));
        tally.count(command.get().getAppendBatch(), outcomes.get(i), head);
      }
      for (int r = 1; r < replicas.size(); r++) {
        Replica replica = replicas.get(r);
        List<Disturbance> script = disturbances.get(r - 1);
        Disturbance disturbance =
            script.isEmpty() ? Disturbance.NONE : script.get(i % script.size());
        story.add(r, disturbance);
        tally.count(disturbance.counted());
        if (disturbance == Disturbance.INSTALLED_AHEAD) {
          first.takeSnapshot(); // It has this entry already; the replica has not.
          replica.install(first);
          snapshots[r] = entry.index();
        }
        deliverAndCheck(story, replica, entry, outcomes.get(i));
        switch (disturbance) {
          case NONE, INSTALLED_AHEAD -> {}
          case RESTARTED -> replica.restart();
          case KILLED -> replica.kill();
          case SNAPSHOT -> {
            replica.takeSnapshot();
            snapshots[r] = entry.index();
          }
          case SNAPSHOT_THEN_REINSTALLED -> {
            replica.takeSnapshot();
            snapshots[r] = entry.index();
            replica.install(replica);
          }
        }
        if (disturbance.startsAgain()) {
          story.checkAtLeast("applied index after " + disturbance, snapshots[r], replica);
          for (LogEntry again : log.subList((int) snapshots[r] + 1, log.size())) {
            if (again.index() <= replica.appliedIndex()) {
              tally.count("entries delivered again to a store that has them");
            } else {
              tally.count("entries replayed to a store that lost them");
            }
            deliverAndCheck(story, replica, again, outcomes.get((int) again.index()));
          }
        }
      }
    }

    Map<String, Object> reads = Reads.all(first.reader());
    story.checkReads(Reads.all(new ModelReader(state)), reads);
    Object held = first.state(true);
    for (Replica replica : replicas.subList(1, replicas.size())) {
      story.checkReads(reads, Reads.all(replica.reader()));
      story.check("state", held, replica.state(true));
    }
  }

  private static void deliverAndCheck(
      Story story, Replica replica, LogEntry entry, List<AppendOutcome> outcomes) {
    long before = replica.appliedIndex();
    List<AppendOutcome> answered = deliver(replica, entry);
    story.check(
        "outcomes of entry " + entry.index() + " at applied index " + before,
        entry.index() <= before ? List.of() : outcomes,
        answered);
    story.check("applied index", Math.max(before, entry.index()), replica.appliedIndex());
  }

  private static List<AppendOutcome> deliver(Replica replica, LogEntry entry) {
    if (entry.command().isEmpty()) {
      replica.advance(entry.term(), entry.index());
      return List.of();
    }
    return replica.apply(entry.term(), entry.index(), entry.command().get().toByteString());
  }

  // ---- The same appends in other entries

  /**
   * Applies the same appends in the same order, grouped into entries in three ways.
   *
   * <ul>
   *   <li>As planned.
   *   <li>Each entry cut into several, all with its recorded time and salt seed: all is equal, to
   *       the byte, but the applied index and term.
   *   <li>Several entries joined into one, with the recorded time and salt seed of the first: all
   *       is equal but recorded times, what salts change (the chain hash), and the applied index.
   * </ul>
   *
   * @param sizes group sizes, used cyclically: appends per split entry, or entries per join
   */
  static void regrouped(
      Plan plan, List<Integer> sizes, Supplier<? extends Replica> replicas, Tally tally) {
    tally.nextTry();
    Story story = new Story();
    LogModel state = new LogModel();
    Planner planner = new Planner();
    try (Replica whole = replicas.get();
        Replica cut = replicas.get();
        Replica joined = replicas.get()) {
      Regrouper cutter = new Regrouper(sizes);
      Regrouper joiner = new Regrouper(sizes);
      List<AppendOutcome> outcomes = new ArrayList<>();
      List<AppendOutcome> joinedOutcomes = new ArrayList<>();
      long index = 0;
      AppendBatch.Builder pending = AppendBatch.newBuilder();
      int wanted = 0;
      for (Supplier<Optional<Command>> next : commands(plan, planner, state)) {
        Optional<Command> command = next.get();
        if (command.isEmpty()) {
          continue;
        }
        LogEntry entry = new LogEntry(1, index++, command);
        story.add(entry);
        List<AppendOutcome> expected = deliver(whole, entry);
        outcomes.addAll(expected);
        long head = state.head();
        state.apply(
            command.get(), plausibleBudget(plan.scopeStepLimit(), command.get(), expected, head));
        tally.count(command.get().getAppendBatch(), expected, head);
        if (command.get().hasFounding()) {
          joinedOutcomes.addAll(joiner.deliver(joined, pending));
          pending = AppendBatch.newBuilder();
          wanted = 0;
          cutter.deliver(cut, command.get());
          joiner.deliver(joined, command.get());
          continue;
        }
        AppendBatch batch = command.get().getAppendBatch();
        List<AppendOutcome> chunks = new ArrayList<>();
        for (int from = 0; from < batch.getAppendsCount(); ) {
          int to = Math.min(batch.getAppendsCount(), from + cutter.nextSize());
          tally.count(to - from < batch.getAppendsCount() ? "entries cut" : "entries kept");
          chunks.addAll(
              cutter.deliver(
                  cut,
                  batch.toBuilder()
                      .clearAppends()
                      .addAllAppends(batch.getAppendsList().subList(from, to))));
          from = to;
        }
        story.check("outcomes of a cut entry", expected, chunks);

        if (wanted == 0) {
          wanted = joiner.nextSize();
          pending = batch.toBuilder();
        } else {
          tally.count("entries joined to the one before");
          pending.addAllAppends(batch.getAppendsList());
        }
        wanted--;
        if (wanted == 0) {
          joinedOutcomes.addAll(joiner.deliver(joined, pending));
          pending = AppendBatch.newBuilder();
        }
      }
      joinedOutcomes.addAll(joiner.deliver(joined, pending));
      story.check(
          "outcomes of joined entries", withoutTimes(outcomes), withoutTimes(joinedOutcomes));
      Map<String, Object> reads = Reads.all(whole.reader());
      story.checkReads(reads, Reads.all(cut.reader()));
      story.checkReads(withoutTimes(reads), withoutTimes(Reads.all(joined.reader())));
      story.check("state", whole.state(false), cut.state(false));
    }
  }

  /** Assigns Raft indexes to the entries of one grouping. */
  private static final class Regrouper {
    private final List<Integer> sizes;
    private int size;
    private long index;

    Regrouper(List<Integer> sizes) {
      this.sizes = sizes;
    }

    int nextSize() {
      return sizes.get(size++ % sizes.size());
    }

    List<AppendOutcome> deliver(Replica replica, AppendBatch.Builder batch) {
      return batch.getAppendsCount() == 0 ? List.of() : deliver(replica, Planner.command(batch));
    }

    List<AppendOutcome> deliver(Replica replica, Command command) {
      return Comparison.deliver(replica, new LogEntry(1, index++, Optional.of(command)));
    }
  }

  // ---- What is compared

  /** Strips refusal messages, which are not part of the semantics. */
  static List<AppendOutcome> normalized(List<AppendOutcome> outcomes) {
    return outcomes.stream()
        .map(outcome ->
            outcome instanceof Refused refused
                ? new Refused(refused.refusal(), refused.field(), "", refused.expectedSequence())
                : outcome)
        .toList();
  }

  private static List<AppendOutcome> withoutTimes(List<AppendOutcome> outcomes) {
    return outcomes.stream()
        .map(outcome -> (AppendOutcome) withoutTimes((Object) outcome))
        .toList();
  }

  private static Map<String, Object> withoutTimes(Map<String, Object> reads) {
    Map<String, Object> withoutTimes = new LinkedHashMap<>();
    reads.forEach((question, answer) -> withoutTimes.put(question, withoutTimes(answer)));
    withoutTimes.remove("recorded");
    withoutTimes.keySet().removeIf(question -> question.startsWith(Reads.POSITION_AT));
    return withoutTimes;
  }

  private static Object withoutTimes(Object answer) {
    return switch (answer) {
      case Optional<?> optional -> optional.map(Comparison::withoutTimes);
      case Appended a ->
          new Appended(
              a.firstPosition(),
              a.lastPosition(),
              a.versions(),
              0,
              a.replayed(),
              a.originPositions());
      case StoredEvent e -> TestRecords.of(e.toMessage().toBuilder().clearRecorded().build());
      case null, default -> answer;
    };
  }

  /** Records the history, so that a failure can be read and replayed as a transcript. */
  private static final class Story {
    private final List<String> lines = new ArrayList<>();

    void add(LogEntry entry) {
      entry
          .command()
          .ifPresentOrElse(
              command -> lines.addAll(Notation.lines(command)),
              () -> lines.add("# entry " + entry.index() + " is Ratis's own"));
    }

    void add(int replica, Disturbance disturbance) {
      if (disturbance != Disturbance.NONE) {
        lines.add("# replica " + replica + " " + disturbance);
      }
    }

    void check(String what, Object expected, Object actual) {
      if (!expected.equals(actual)) {
        fail(what, List.of("expected " + text(expected), "     got " + text(actual)));
      }
    }

    void checkAtLeast(String what, long least, Replica replica) {
      if (replica.appliedIndex() < least) {
        fail(what, List.of("expected at least " + least, "got " + replica.appliedIndex()));
      }
    }

    void checkReads(Map<String, Object> expected, Map<String, Object> actual) {
      List<String> differences = Reads.differences(expected, actual);
      if (!differences.isEmpty()) {
        fail("reads", differences);
      }
    }

    private static String text(Object value) {
      if (value instanceof List<?> list) {
        StringBuilder text = new StringBuilder();
        for (Object item : list) {
          text.append("\n    ");
          text.append(
              item instanceof AppendOutcome outcome
                  ? String.join("\n      ", Notation.lines(outcome)) + messageOf(outcome)
                  : item);
        }
        return text.toString();
      }
      return value.toString();
    }

    private static String messageOf(AppendOutcome outcome) {
      return outcome instanceof Refused refused ? " \"" + refused.message() + "\"" : "";
    }

    private void fail(String what, List<String> differences) {
      throw new AssertionError(
          what
              + " differ:\n  "
              + String.join("\n  ", differences)
              + "\nafter\n"
              + String.join("\n", lines));
    }
  }
}
