package io.varve.node.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.LocalReplicator;
import io.varve.node.Requests;
import io.varve.node.config.QuotaOverride;
import io.varve.node.membership.Replicator;
import io.varve.node.records.CommandFactory;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Origin;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks and quotas reject new appends, but never retries of committed or in-flight ones. */
class RetriesTest {

  private static final String BAD = "Bad";
  private static final String TENANT = "tenant";

  @TempDir private Path directory;

  private LocalReplicator raft;
  private Batcher batcher;
  private final AtomicLong nanoTime = new AtomicLong();

  /** The check refuses events of the type {@link #BAD} from revision 1 on. */
  private long revision;

  private long storedBytes;
  private CompletableFuture<Void> confirmed = CompletableFuture.completedFuture(null);

  private final class Check implements AppendCheck {
    @Override
    public long revision() {
      return revision;
    }

    @Override
    public Optional<AppendRejection> check(
        String log, Append append, int fromEvent, Budget budget) {
      return IntStream.range(0, append.getEventsCount())
          .boxed()
          .filter(i -> revision > 0 && i >= fromEvent && append.getEvents(i).getType().equals(BAD))
          .findFirst()
          .map(i ->
              new AppendRejection(i, new PipelineAnswer.Refused(Errors.invalid("event " + i, ""))));
    }
  }

  /** As in Raft, its read barrier does not wait for entries in flight. */
  private final class Leader implements Replicator {
    @Override
    public boolean leads() {
      return raft.leads();
    }

    @Override
    public Optional<String> leader() {
      return raft.leader();
    }

    @Override
    public long bytesOf(String log) {
      return storedBytes;
    }

    @Override
    public QuotaOverride quotaOf(String log) {
      return new QuotaOverride(OptionalLong.empty(), OptionalLong.of(1));
    }

    @Override
    public Optional<LogReader> readerOf(String log) {
      return raft.readerOf(log);
    }

    @Override
    public CompletableFuture<List<AppendOutcome>> replicate(Command command) {
      return raft.replicate(command);
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
      return confirmed;
    }

    @Override
    public void announceCommit() {}
  }

  private final class Sent extends PendingAppend {
    private final String log;
    private String answer = "";

    Sent(String log, Append.Builder append) {
      super(append.build(), nanoTime.get() + TimeUnit.MINUTES.toNanos(1));
      this.log = log;
      var _ = batcher.submit(this);
    }

    @Override
    protected String log() {
      return log;
    }

    @Override
    protected void answered(PipelineAnswer given) {
      if (given instanceof PipelineAnswer.Decided decided) {
        answer =
            decided.outcome() instanceof AppendOutcome.Appended ? "landed" : decided.toString();
      } else if (given instanceof PipelineAnswer.Refused refused) {
        answer = refused.error().getField();
      } else {
        answer = ((PipelineAnswer.NotAppended) given).reason().name();
      }
    }

    String await() {
      Eventually.holds(() -> {
        batcher.turn();
        return !answer.isEmpty();
      });
      return answer;
    }
  }

  @BeforeEach
  void start() {
    raft = new LocalReplicator(directory, 1_000);
    Command.Builder activation =
        Command.newBuilder().setActivation(Activation.getDefaultInstance());
    for (Command.Builder command :
        List.of(activation, CommandFactory.create(List.of(TENANT), Instant.now()))) {
      var _ = raft.replicate(command.setFormat(Capability.NEWEST_LEVEL).build()).join();
    }
    PipelineOptions options = PipelineOptions.builder().maxInFlight(3).build();
    batcher =
        new Batcher(
            new Leader(),
            new Check(),
            new DeferredChecks.Workers(Runnable::run, Runnable::run),
            options.toBuilder().time(nanoTime::get).build(),
            new Metrics(),
            () -> {});
  }

  @AfterEach
  void stop() {
    raft.close();
    assertThat(batcher.queued()).as("room that is still taken").isZero();
  }

  private static Append.Builder append(String... types) {
    return Append.newBuilder()
        .addAllEvents(Stream.of(types).map(type -> Requests.event("s", type)).toList());
  }

  private static Append.Builder withId(String type) {
    return append(type).setAppendId(Requests.id(UUID.randomUUID(), 0));
  }

  /** Builds a push whose first sequence number is a void. */
  private static Append.Builder run(String... types) {
    return append(types)
        .setOrigin(
            Origin.newBuilder().setClientId("c").setBufferId("b").setFirstSequence(1).addVoids(1));
  }

  private Sent send(Append.Builder append) {
    return new Sent("", append);
  }

  @Test
  void retryOfInFlightAppendWaitsWithoutBlockingOthers() {
    Append.Builder first = withId(BAD);
    raft.hold();
    Sent original = send(first);
    batcher.turn();
    revision++;
    Sent retry = send(first);
    Sent other = send(withId(BAD));
    Sent valid = send(withId("Good"));
    int entries = raft.handedOver();
    batcher.turn();
    batcher.turn();
    int handedOver = raft.handedOver() - entries;
    raft.release();

    assertThat(handedOver).as("the valid one's entry").isOne();
    assertThat(Stream.of(original, retry, other, valid).map(Sent::await))
        .containsExactly("landed", "landed", "event 0", "landed");
    assertThat(raft.reader().head()).isEqualTo(2);
  }

  @Test
  void retryOutsideDedupWindowFailsWithFateUnknown() {
    Append.Builder first = withId(BAD);
    send(first).await();
    send(append(Collections.nCopies(1_001, "Good").toArray(String[]::new))).await();
    revision++;
    assertThat(send(first).await()).contains("FATE_UNKNOWN");
  }

  @Test
  void onlyUncommittedEventsOfPushAreChecked() {
    assertThat(send(run(BAD)).await()).isEqualTo("landed");
    revision++;
    assertThat(send(run(BAD, BAD)).await()).isEqualTo("event 1");
    assertThat(send(run(BAD, "Good")).await()).isEqualTo("landed");
    assertThat(raft.reader().head()).isEqualTo(2);
  }

  @Test
  void pushOverlappingInFlightEventsIsRecheckedAfterTheyCommit() {
    raft.hold();
    send(run(BAD));
    batcher.turn();
    revision++;
    Sent longer = send(run(BAD, "Good", BAD));
    batcher.turn();
    raft.release();
    assertThat(longer.await()).as("goes back to its session").isEqualTo("NOT_LEADER");
    assertThat(send(run(BAD, "Good", BAD)).await()).isEqualTo("event 2");
  }

  @Test
  void duplicateReactionIsNotRejected() {
    Reaction.Builder reaction =
        Reaction.newBuilder().setGroupId(ByteString.copyFrom(new byte[16])).setSource("s");
    assertThat(send(withId(BAD).setReaction(reaction.setVersion(1))).await()).isEqualTo("landed");
    revision++;
    assertThat(send(withId(BAD).setReaction(reaction)).await()).isEqualTo("landed");
    assertThat(send(withId(BAD).setReaction(reaction.setVersion(2))).await()).isEqualTo("event 0");
    assertThat(raft.reader().head()).isOne();
  }

  @Test
  void quotaExemptsOnlyRetries() {
    Append.Builder first = withId("T");
    assertThat(new Sent(TENANT, first).await()).isEqualTo("landed");
    assertThat(new Sent(TENANT, run("T")).await()).isEqualTo("landed");
    storedBytes = 2;
    nanoTime.addAndGet(TimeUnit.SECONDS.toNanos(2));

    assertThat(
            Stream.of(first, run("T"), run("T", "T"), withId("T"))
                .map(append -> new Sent(TENANT, append).await()))
        .containsExactly("landed", "landed", "STORAGE_FULL", "STORAGE_FULL");
  }

  @Test
  void queuedAppendIsRecheckedAfterRevisionChange() {
    Sent early = send(withId(BAD));
    revision++;
    assertThat(early.await()).isEqualTo("event 0");
  }

  @Test
  void unconfirmedLeaderReturnsNotLeaderInsteadOfRejecting() {
    revision++;
    confirmed = CompletableFuture.failedFuture(new Replicator.NotAppendedException("no majority"));
    assertThat(send(withId(BAD)).await()).isEqualTo("NOT_LEADER");

    confirmed = new CompletableFuture<>();
    Sent waiting = send(withId(BAD));
    batcher.turn();
    raft.setLeader(Optional.of("n2"));
    confirmed.complete(null);
    assertThat(waiting.await()).isEqualTo("NOT_LEADER");
  }

  @Test
  void appendAwaitingLeaderConfirmationTimesOut() {
    revision++;
    confirmed = new CompletableFuture<>();
    Sent waiting = send(withId(BAD));
    batcher.turn();
    assertThat(batcher.sleepNanos()).isPositive();
    nanoTime.addAndGet(TimeUnit.MINUTES.toNanos(2));
    assertThat(waiting.await()).isEqualTo("DEADLINE_EXCEEDED");
    confirmed.complete(null);
    batcher.turn();
  }
}
