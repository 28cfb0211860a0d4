package io.varve.node.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.membership.Replicator.OutcomeUnknownException;
import io.varve.node.metrics.ExpositionCheck;
import io.varve.node.pipeline.PipelineAnswer.Decided;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.node.pipeline.PipelineAnswer.Unknown;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.statemachine.AppendOutcome;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class AppendPipelineTest {

  private static final byte[] SALT = new byte[16];
  private static final Instant NOW = Instant.parse("2026-11-21T10:11:12.345678Z");

  private final GatedReplicator raft = new GatedReplicator();
  private final AtomicLong nanoTime = new AtomicLong(1_000_000);
  private final PipelineOptions options =
      PipelineOptions.builder()
          .maxInFlight(1)
          .clock(InstantSource.fixed(NOW))
          .saltSeeds(SALT::clone)
          .build();
  private AppendPipeline pipeline = AppendPipeline.start(raft, options);

  @AfterEach
  void close() {
    pipeline.close();
  }

  private void restart(PipelineOptions changed) {
    pipeline.close();
    pipeline = AppendPipeline.start(raft, changed);
  }

  /** Returns options with a clock that only the test advances. */
  private PipelineOptions withManualClock() {
    return options.toBuilder().time(nanoTime::get).build();
  }

  private List<TestAppend> submit(String... names) {
    List<TestAppend> appends = new ArrayList<>();
    for (String name : names) {
      TestAppend append = TestAppend.named(name);
      appends.add(append);
      pipeline.submit(append);
    }
    return appends;
  }

  @Test
  void isBlockedDistinguishesBlockedThreadFromIdleThread() throws Exception {
    CompletableFuture<byte[]> salt = new CompletableFuture<>();
    restart(options.toBuilder().time(nanoTime::get).saltSeeds(salt::join).build());
    try {
      submit("a");
      Eventually.holds(
          "a blocked pipeline",
          () -> {
            nanoTime.addAndGet(Duration.ofMillis(100).toNanos());
            return pipeline.isBlocked();
          });
    } finally {
      salt.complete(SALT);
    }

    assertThat(raft.take().names()).containsExactly("a");
    Eventually.holds("an idle pipeline", () -> !pipeline.isBlocked());
  }

  @Test
  void singleAppendIsProposedImmediately() throws Exception {
    TestAppend append = submit("a").get(0);
    GatedReplicator.Entry entry = raft.take();
    assertThat(entry.names()).containsExactly("a");
    assertThat(append.isAnswered()).isFalse();
    entry.commit();
    assertThat(append.answer())
        .isEqualTo(new Decided(new AppendOutcome.Appended(1, 1, List.of(), 0, false)));
  }

  @Test
  void metricsCountEachAppendOnceByOutcome() throws Exception {
    Metrics metrics = new Metrics();
    pipeline.close();
    pipeline =
        AppendPipeline.start(
            raft,
            AppendCheck.NONE,
            options.toBuilder().maxQueuedAppends(3).maxQueuedBytes(1 << 20).build(),
            metrics);

    List<TestAppend> decided = submit("a");
    GatedReplicator.Entry entry = raft.take();
    decided.addAll(submit("b", "c", "d"));
    TestAppend tooMany = submit("e").get(0);
    entry.outcomes().complete(List.of(new AppendOutcome.Appended(1, 1, List.of(), 0, false)));
    GatedReplicator.Entry second = raft.take();
    Condition version = Condition.newBuilder().setExpectedVersion(any()).build();
    Condition scope =
        Condition.newBuilder().setConcurrencyScope(ConcurrencyScope.getDefaultInstance()).build();
    second
        .outcomes()
        .complete(
            List.of(
                new AppendOutcome.Appended(1, 1, List.of(), 0, true),
                new AppendOutcome.Conflict(
                    List.of(
                        new AppendOutcome.FailedCondition(0, version, 1, Optional.empty()),
                        new AppendOutcome.FailedCondition(1, scope, 0, Optional.empty()))),
                new AppendOutcome.Refused(AppendOutcome.Refusal.SCOPE_TOO_WIDE, "", "")));
    for (TestAppend append : decided) {
      append.answer();
    }
    tooMany.answer();
    TestAppend lost = submit("f").get(0);
    raft.take().fail(new IllegalStateException("lost"));
    lost.answer();
    raft.setLeads(false);
    submit("g").get(0).answer();
    pipeline.close();

    ExpositionCheck shown = ExpositionCheck.of(metrics.text());
    for (String outcome :
        List.of("appended", "replayed", "conflict", "refused", "overloaded", "unknown")) {
      assertThat(shown.value("varve_appends_total{outcome=\"" + outcome + "\"}"))
          .as(outcome)
          .isEqualTo(1);
    }
    assertThat(shown.value("varve_appends_total{outcome=\"not_leader\"}")).isEqualTo(1);
    assertThat(shown.value("varve_appends_total{outcome=\"closed\"}")).isZero();
    assertThat(shown.value("varve_append_conditions_failed_total{kind=\"expected_version\"}"))
        .isEqualTo(1);
    assertThat(shown.value("varve_append_conditions_failed_total{kind=\"concurrency_scope\"}"))
        .isEqualTo(1);
    assertThat(shown.value("varve_append_refusals_total{refusal=\"scope_too_wide\"}")).isEqualTo(1);
    assertThat(shown.value("varve_append_entries_total{result=\"applied\"}")).isEqualTo(2);
    assertThat(shown.value("varve_append_entries_total{result=\"failed\"}")).isEqualTo(1);
    assertThat(shown.value("varve_append_seconds_count")).isEqualTo(4);
    assertThat(shown.value("varve_append_entry_appends_sum")).isEqualTo(5);
    assertThat(shown.value("varve_append_entries_in_flight")).isZero();
  }

  private static ExpectedVersion any() {
    return ExpectedVersion.newBuilder().setSource("s").setExactly(0).build();
  }

  @Test
  void entriesAreStampedWithTimeAndSalt() throws Exception {
    submit("a");
    GatedReplicator.Entry entry = raft.take();
    assertThat(entry.command().getFormat()).isEqualTo(1);
    assertThat(entry.command().getAppendBatch().getRecordedMicros())
        .isEqualTo(1_795_255_872_345_678L);
    assertThat(entry.command().getAppendBatch().getSaltSeed()).isEqualTo(ByteString.copyFrom(SALT));
    entry.commit();
  }

  @Test
  void queuedAppendsAreBatchedIntoNextEntryInOrder() throws Exception {
    submit("a");
    GatedReplicator.Entry first = raft.take();
    List<TestAppend> later = submit("b", "c", "d");
    assertThat(raft.untaken()).isZero();
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).containsExactly("b", "c", "d");
    second.commit();
    for (int i = 0; i < later.size(); i++) {
      assertThat(later.get(i).answer())
          .isEqualTo(new Decided(new AppendOutcome.Appended(i + 1, i + 1, List.of(), 0, false)));
    }
  }

  @Test
  void entriesInFlightAreLimited() throws Exception {
    restart(options.toBuilder().maxInFlight(2).build());
    submit("a");
    GatedReplicator.Entry first = raft.take();
    submit("b");
    GatedReplicator.Entry second = raft.take();
    submit("c");
    submit("d");
    Eventually.holds(() -> pipeline.queued() == 2);
    assertThat(raft.untaken()).isZero();
    second.commit();
    GatedReplicator.Entry third = raft.take();
    assertThat(third.names()).containsExactly("c", "d");
    first.commit();
    third.commit();
  }

  @Test
  void entryIsLimitedByAppendCount() throws Exception {
    submit("first");
    GatedReplicator.Entry first = raft.take();
    List<String> names =
        IntStream.range(0, options.maxEntryAppends() + 1).mapToObj(i -> "n" + i).toList();
    submit(names.toArray(String[]::new));
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).isEqualTo(names.subList(0, options.maxEntryAppends()));
    second.commit();
    GatedReplicator.Entry third = raft.take();
    assertThat(third.names()).containsExactly("n" + options.maxEntryAppends());
    third.commit();
  }

  @ParameterizedTest
  @CsvSource({"5, 50", "1000, 16"})
  void expensiveAppendsGetSmallerEntries(int millisPerAppend, int perEntry) throws Exception {
    submit("first");
    GatedReplicator.Entry first = raft.take();
    submit(IntStream.range(0, 100).mapToObj(i -> "n" + i).toArray(String[]::new));

    raft.applyNanosPerAppend = Duration.ofMillis(millisPerAppend).toNanos();
    first.commit();

    assertThat(raft.take().names()).hasSize(perEntry);
  }

  @Test
  void entryIsLimitedByBytesAndOversizedAppendGetsOwnEntry() throws Exception {
    submit("first");
    GatedReplicator.Entry first = raft.take();
    int third = options.maxEntryBytes() / 3;
    for (String name : List.of("a", "b", "c")) {
      pipeline.submit(TestAppend.sized(name, third));
    }
    pipeline.submit(TestAppend.sized("large", 2 * options.maxEntryBytes()));
    pipeline.submit(TestAppend.named("d"));
    first.commit();
    // Three times a third of the bound, with their labels, is a little too much for one entry.
    for (List<String> expected :
        List.of(List.of("a", "b"), List.of("c"), List.of("large"), List.of("d"))) {
      GatedReplicator.Entry entry = raft.take();
      assertThat(entry.names()).isEqualTo(expected);
      entry.commit();
    }
  }

  @Test
  void queueRejectsAppendsOverCountLimit() throws Exception {
    restart(options.toBuilder().maxQueuedAppends(2).maxQueuedBytes(1 << 20).build());
    submit("in flight");
    GatedReplicator.Entry first = raft.take();
    List<TestAppend> appends = submit("a", "b", "c");
    assertThat(appends.get(2).answer())
        .isInstanceOfSatisfying(
            NotAppended.class,
            refused -> {
              assertThat(refused.reason()).isEqualTo(Reason.OVERLOADED);
              assertThat(refused.message()).contains("2 appends").contains("1048576 bytes");
            });
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).containsExactly("a", "b");
    // Dequeued appends free their capacity.
    submit("d");
    second.commit();
    GatedReplicator.Entry third = raft.take();
    assertThat(third.names()).containsExactly("d");
    third.commit();
  }

  @Test
  void queueEnforcesByteLimitButAdmitsOneOversizedAppend() throws Exception {
    restart(options.toBuilder().maxQueuedAppends(100).maxQueuedBytes(1_000).build());
    submit("in flight");
    GatedReplicator.Entry first = raft.take();
    pipeline.submit(TestAppend.sized("large", 5_000));
    TestAppend refused = submit("small").get(0);
    assertThat(refused.answer())
        .isInstanceOfSatisfying(
            NotAppended.class, answer -> assertThat(answer.reason()).isEqualTo(Reason.OVERLOADED));
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).containsExactly("large");
    second.commit();
  }

  @Test
  void appendThatTimesOutInQueueIsNeverProposed() throws Exception {
    restart(withManualClock());
    pipeline.submit(new TestAppend("in flight", 1, Long.MAX_VALUE / 2));
    GatedReplicator.Entry first = raft.take();
    TestAppend expiring = new TestAppend("expiring", 1, nanoTime.get() + 1_000);
    TestAppend patient = new TestAppend("patient", 1, Long.MAX_VALUE / 2);
    pipeline.submit(expiring);
    pipeline.submit(patient);
    nanoTime.addAndGet(Duration.ofSeconds(1).toNanos());
    // It times out even while the pipeline is blocked.
    assertThat(expiring.answer())
        .isInstanceOfSatisfying(
            NotAppended.class,
            answer -> assertThat(answer.reason()).isEqualTo(Reason.DEADLINE_EXCEEDED));
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).containsExactly("patient");
    second.commit();
  }

  @Test
  void timeoutInFlightMakesOnlyThatAppendUnknown() throws Exception {
    restart(withManualClock());
    pipeline.submit(new TestAppend("first", 1, Long.MAX_VALUE / 2));
    GatedReplicator.Entry first = raft.take();
    TestAppend expiring = new TestAppend("expiring", 1, nanoTime.get() + 1_000);
    TestAppend patient = new TestAppend("patient", 1, Long.MAX_VALUE / 2);
    pipeline.submit(patient);
    pipeline.submit(expiring);
    first.commit();
    GatedReplicator.Entry second = raft.take();
    nanoTime.addAndGet(Duration.ofSeconds(1).toNanos());
    assertThat(expiring.answer()).isInstanceOf(Unknown.class);
    assertThat(patient.isAnswered()).isFalse();
    second.commit();
    assertThat(patient.answer()).isInstanceOf(Decided.class);
  }

  @Test
  void withdrawnAppendIsNeitherProposedNorAnswered() throws Exception {
    submit("first");
    GatedReplicator.Entry first = raft.take();
    List<TestAppend> appends = submit("a", "b");
    assertThat(appends.get(0).withdraw()).isTrue();
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(second.names()).containsExactly("b");
    assertThat(appends.get(1).withdraw()).isFalse();
    second.commit();
    assertThat(appends.get(1).answer()).isInstanceOf(Decided.class);
    assertThat(appends.get(0).isAnswered()).isFalse();
  }

  @Test
  void leadershipLossFailsQueuedAppendsWhilePipelineIsBlocked() throws Exception {
    TestAppend handedOver = submit("handed over").get(0);
    GatedReplicator.Entry entry = raft.take();
    List<TestAppend> queued = submit("a", "b");
    raft.setLeads(false);
    for (TestAppend append : queued) {
      assertThat(append.answer())
          .isInstanceOfSatisfying(
              NotAppended.class,
              answer -> assertThat(answer.reason()).isEqualTo(Reason.NOT_LEADER));
    }
    assertThat(handedOver.isAnswered()).isFalse();
    entry.fail(new OutcomeUnknownException("stepped down", new RuntimeException()));
    assertThat(handedOver.answer()).isEqualTo(new Unknown("stepped down"));
    assertThat(raft.untaken()).isZero();
  }

  @Test
  void failedEntryAlsoFailsQueuedAppends() throws Exception {
    TestAppend failing = submit("failing").get(0);
    GatedReplicator.Entry entry = raft.take();
    TestAppend behind = submit("behind").get(0);
    entry.fail(new OutcomeUnknownException("lost", new RuntimeException()));
    assertThat(failing.answer()).isInstanceOf(Unknown.class);
    assertThat(behind.answer()).isInstanceOf(NotAppended.class);
    assertThat(raft.untaken()).isZero();
    // The pipeline still accepts appends.
    TestAppend next = submit("next").get(0);
    raft.take().commit();
    assertThat(next.answer()).isInstanceOf(Decided.class);
  }

  @Test
  void onlyDefiniteFailureIsReportedAsNotAppended() throws Exception {
    TestAppend refused = submit("refused").get(0);
    raft.take().fail(new NotAppendedException("not the leader"));
    assertThat(refused.answer()).isEqualTo(new NotAppended(Reason.NOT_LEADER, "not the leader"));
    TestAppend broken = submit("broken").get(0);
    raft.take().fail(new IllegalStateException("anything else"));
    assertThat(broken.answer()).isEqualTo(new Unknown("anything else"));
    TestAppend short1 = submit("short").get(0);
    raft.take().outcomes().complete(List.of());
    assertThat(short1.answer()).isInstanceOf(Unknown.class);
  }

  @Test
  void commitIsAnnouncedOnlyWhenPipelineBecomesIdle() throws Exception {
    submit("a");
    GatedReplicator.Entry first = raft.take();
    TestAppend last = submit("b").get(0);
    first.commit();
    GatedReplicator.Entry second = raft.take();
    assertThat(raft.announcements()).isZero();
    second.commit();
    last.answer();
    Eventually.holds(() -> raft.announcements() == 1);
  }

  @Test
  void closeCompletesAllPendingAppends() throws Exception {
    TestAppend handedOver = submit("handed over").get(0);
    raft.take();
    TestAppend queued = submit("queued").get(0);
    pipeline.close();
    assertThat(queued.answer())
        .isInstanceOfSatisfying(
            NotAppended.class, answer -> assertThat(answer.reason()).isEqualTo(Reason.CLOSED));
    assertThat(handedOver.answer()).isInstanceOf(Unknown.class);
    TestAppend late = submit("late").get(0);
    assertThat(late.answer()).isInstanceOf(NotAppended.class);
  }

  @Test
  void closeWaitsForEntriesInFlight() throws Exception {
    TestAppend handedOver = submit("handed over").get(0);
    GatedReplicator.Entry entry = raft.take();
    TestAppend queued = submit("queued").get(0);
    Thread closer = new Thread(() -> pipeline.close(Duration.ofMinutes(1)));
    closer.start();
    queued.answer(); // The close has started.
    entry.commit();
    assertThat(handedOver.answer()).isInstanceOf(Decided.class);
    closer.join();
  }

  @Test
  void secondEntryWaitsUntilAsLargeAsEntryInFlight() throws Exception {
    Batcher batcher =
        new Batcher(
            raft,
            AppendCheck.NONE,
            new DeferredChecks.Workers(Runnable::run, Runnable::run),
            options.toBuilder().maxInFlight(2).build(),
            new Metrics(),
            () -> {});
    for (String name : List.of("a", "b", "c", "d")) {
      batcher.submit(TestAppend.named(name));
      if (!name.equals("a")) {
        batcher.turn();
      }
    }
    assertThat(raft.take().names()).containsExactly("a", "b");
    assertThat(raft.take().names()).containsExactly("c", "d");
  }
}
