package io.varve.node.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metrics.Metrics;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.proto.v1.Append;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Costly checks, with workers and a clock that advance only when the test says so. */
class DeferredChecksTest {

  private static final long DEADLINE = Duration.ofSeconds(10).toNanos();

  private final GatedReplicator raft = new GatedReplicator();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Queue<Runnable> longTasks = new ArrayDeque<>();
  private final List<String> checked = new ArrayList<>();
  private final List<String> committed = new ArrayList<>();
  private long now;
  private long revision;

  private final PipelineOptions options = PipelineOptions.defaults();
  private final Batcher batcher =
      new Batcher(
          raft,
          new Check(),
          new DeferredChecks.Workers(tasks::add, longTasks::add),
          options.toBuilder().time(() -> now).build(),
          new Metrics(),
          () -> {});

  private final class Check implements AppendCheck {
    @Override
    public long revision() {
      return revision;
    }

    @Override
    public Optional<AppendRejection> check(String log, Append append, int fromEvent, Budget budget)
        throws OverBudgetException {
      String name = append.getEvents(0).getType();
      if (budget == Budget.INLINE && name.startsWith("quick")) {
        return Optional.empty();
      }
      if (budget == Budget.INLINE || (budget == Budget.SHORT && name.startsWith("long"))) {
        throw new OverBudgetException();
      }
      if (name.equals("overflow")) {
        throw new StackOverflowError();
      }
      checked.add(name);
      return Optional.empty();
    }
  }

  private TestAppend submit(String log, String name) {
    TestAppend append = new TestAppend(name, 10, now + DEADLINE).to(log);
    batcher.submit(append);
    return append;
  }

  private void runPipeline() throws InterruptedException {
    do {
      batcher.turn();
      while (raft.untaken() > 0) {
        GatedReplicator.Entry entry = raft.take();
        committed.addAll(entry.names());
        entry.commit();
      }
    } while (batcher.hasNews());
  }

  private void runShortChecks() throws InterruptedException {
    for (runPipeline(); !tasks.isEmpty(); runPipeline()) {
      tasks.remove().run();
    }
  }

  @AfterEach
  void runToTheEnd() throws InterruptedException {
    for (runShortChecks(); !longTasks.isEmpty(); runShortChecks()) {
      longTasks.remove().run();
    }
    assertThat(batcher.queued()).as("capacity still in use").isZero();
  }

  private static void assertNotAppended(TestAppend append, Reason reason) throws Exception {
    assertThat(append.isAnswered()).isTrue();
    assertThat(append.answer()).extracting("reason").isEqualTo(reason);
  }

  @Test
  void costlyCheckDelaysOnlyItsLogAndLogsTakeTurns() throws Exception {
    submit("a", "a1");
    submit("a", "a2");
    submit("a", "quick a");
    submit("b", "b1");
    submit("c", "quick c");
    runPipeline();
    assertThat(checked).isEmpty();
    assertThat(committed).containsExactly("quick c");

    runToTheEnd();
    assertThat(checked).containsExactly("a1", "b1", "a2");
    assertThat(committed).containsExactly("quick c", "a1", "b1", "a2", "quick a");
  }

  @Test
  void shortChecksDoNotWaitForOtherLogsLongOnes() throws Exception {
    submit("a", "long a");
    submit("a", "a2");
    submit("b", "long b");
    submit("c", "c1");
    runShortChecks();
    assertThat(committed).containsExactly("c1");

    runToTheEnd();
    assertThat(committed).containsExactly("c1", "long a", "a2", "long b");
  }

  @Test
  void thousandsOfAppendsCanWaitBehindOneCheck() throws Exception {
    submit("", "long");
    for (int i = 0; i < 8_000; i++) {
      submit("", "quick");
    }
    runToTheEnd();
    assertThat(committed).hasSize(8_001);
  }

  @Test
  void eachLogKeepsItsOrderUnderAnyInterleaving() throws Exception {
    Random random = new Random(44);
    List<String> logs = List.of("a", "b", "c");
    List<String> submitted = new ArrayList<>();
    for (int step = 0; step < 20_000; step++) {
      switch (random.nextInt(10)) {
        case 0 -> revision++;
        case 1, 2 -> runPipeline();
        case 3, 4, 5 -> {
          String log = logs.get(random.nextInt(logs.size()));
          String cost = List.of("quick", "short", "long").get(random.nextInt(3));
          submitted.add(submit(log, cost + step + log).name);
        }
        case 6 -> Optional.ofNullable(longTasks.poll()).ifPresent(Runnable::run);
        default -> Optional.ofNullable(tasks.poll()).ifPresent(Runnable::run);
      }
    }
    runToTheEnd();
    assertThat(checked).doesNotHaveDuplicates();
    for (String log : logs) {
      assertThat(committed.stream().filter(name -> name.endsWith(log)).toList())
          .isEqualTo(submitted.stream().filter(name -> name.endsWith(log)).toList());
    }
  }

  @Test
  void backlogIsShedButEveryLogMakesProgress() throws Exception {
    submit("a", "a1");
    TestAppend second = submit("a", "a2");
    submit("a", "quick a");
    submit("b", "b1");
    runPipeline();
    now += Duration.ofSeconds(2).toNanos();
    runToTheEnd();
    assertNotAppended(second, Reason.OVERLOADED);
    assertThat(committed).containsExactly("a1", "b1", "quick a");
  }

  @Test
  void deadlinesAndALostLeadershipDoNotWaitForWorkers() throws Exception {
    TestAppend late = submit("a", "late");
    runPipeline();
    assertThat(batcher.sleepNanos()).isPositive();
    now += DEADLINE;
    TestAppend deposed = submit("a", "deposed");
    runPipeline();
    assertNotAppended(late, Reason.DEADLINE_EXCEEDED);

    raft.setLeads(false);
    runPipeline();
    assertNotAppended(deposed, Reason.NOT_LEADER);

    raft.setLeads(true);
    submit("a", "again");
    runToTheEnd();
    assertThat(committed).isEqualTo(checked).containsExactly("again");
  }

  @Test
  void deferredAppendDoesNotOvertakeFailedEntry() throws Exception {
    submit("a", "quick");
    TestAppend behind = submit("a", "slow");
    batcher.turn();
    tasks.remove().run();
    raft.take().fail(new IllegalStateException("stepped down"));
    runToTheEnd();
    assertNotAppended(behind, Reason.NOT_LEADER);
    assertThat(committed).isEmpty();
  }

  @Test
  void errorInCheckRejectsOnlyItsAppend() throws Exception {
    TestAppend failing = submit("a", "overflow");
    submit("a", "next");
    runToTheEnd();
    assertThat(failing.answer()).isInstanceOf(PipelineAnswer.Refused.class);
    assertThat(committed).containsExactly("next");
  }
}
