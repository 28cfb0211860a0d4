package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import io.varve.metrics.Metrics;
import io.varve.node.leader.LeaderContext;
import io.varve.node.membership.Replicator;
import io.varve.node.membership.Replicator.OutcomeUnknownException;
import io.varve.node.read.MessageSink;
import io.varve.node.records.CommandFactory;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A node's group coordinator on a store shared by all nodes of a test, without threads and under a
 * simulated clock. The test controls whether the node believes it leads, and the outcome of its
 * writes.
 */
final class SimulatedLeader implements Replicator {
  /** The shared store and clock. */
  static final class World implements AutoCloseable {
    final StoreCore core;
    long nanos;

    World(Path directory) {
      core = StoreCore.open(directory, StoreOptions.defaults());
      apply(
          Command.newBuilder()
              .setFounding(
                  Founding.newBuilder()
                      .setLogIdentity(CommandFactory.seed())
                      .setLog("default")
                      .setDedupWindow(1_000)
                      .setScopeStepLimit(1_000)));
    }

    Instant now() {
      return Instant.parse("2026-01-01T00:00:00Z").plusNanos(nanos);
    }

    List<AppendOutcome> apply(Command.Builder command) {
      return core.apply(
              1,
              core.appliedIndex() + 1,
              command.setFormat(Capability.NEWEST_LEVEL).build().toByteString())
          .outcomes();
    }

    void create(String... logs) {
      apply(CommandFactory.create(List.of(logs), now()));
    }

    LogReader log(String name) {
      return core.logs().readable(name).orElseThrow();
    }

    AppendOutcome.Appended append(String log, Append.Builder append) {
      Command.Builder command = CommandFactory.append(append, now());
      command.getAppendBatchBuilder().addLogs(log);
      return (AppendOutcome.Appended) apply(command).get(0);
    }

    AppendOutcome.Appended append(String log, String source, String type) {
      return append(
          log,
          Append.newBuilder().addEvents(NewEvent.newBuilder().setSource(source).setType(type)));
    }

    @Override
    public void close() {
      core.close();
    }
  }

  /** The client side of a consumer's call. */
  static final class Call implements MessageSink<ConsumeResponse> {
    final Deque<ConsumeResponse> received = new ArrayDeque<>();
    final SimulatedLeader node;
    final ConsumerSession worker;
    Optional<Error> error = Optional.empty();
    boolean ended;

    private Call(SimulatedLeader node, Join join, Predicate<String> mayUse) {
      this.node = node;
      this.worker = new ConsumerSession(join, mayUse, OptionalLong.empty(), this);
    }

    void send(int credit, Answer... answers) {
      send(ConsumeRequest.newBuilder().setCredit(credit).addAllAnswers(List.of(answers)));
    }

    private void send(ConsumeRequest.Builder request) {
      if (!node.attempt(() -> node.coordinator.onRequest(worker, request.build()))) {
        worker.fail(UNAVAILABLE);
      }
    }

    /** Returns the responses since the last drain, merged into one. */
    ConsumeResponse drain() {
      ConsumeResponse.Builder all = ConsumeResponse.newBuilder();
      received.forEach(all::mergeFrom);
      received.clear();
      return all.build();
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void next(ConsumeResponse message) {
      try {
        received.add(ConsumeResponse.parseFrom(message.toByteString()));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void completed() {
      ended = true;
    }

    @Override
    public void failed(Error why) {
      error = Optional.of(why);
      ended = true;
    }

    @Override
    public void onReady(Runnable action) {}

    @Override
    public void onCancel(Runnable action) {}
  }

  private static final Error UNAVAILABLE =
      Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "begins anew");

  final Coordinator coordinator;
  final GroupChanges changes;
  final GroupCounters counters = GroupCounters.in(new Metrics());

  boolean believesItLeads = true;

  /** Applies a command, or throws. */
  Function<Command.Builder, List<AppendOutcome>> raft;

  /** A leader that never stalls, however far the test moves the clock between rounds. */
  SimulatedLeader(World world) {
    this(world, Duration.ofDays(1_000));
  }

  SimulatedLeader(World world, Duration maxGap) {
    LeaderContext leading = new LeaderContext(this, world.core.logs(), world::now);
    this.coordinator = new Coordinator(leading, () -> world.nanos, maxGap.toNanos(), counters);
    this.changes = new GroupChanges(leading, coordinator);
    this.raft = world::apply;
  }

  static Claim claim(Delivery delivery) {
    return Claim.newBuilder()
        .setDelivery(delivery.getNumber())
        .setLog(delivery.getLog())
        .addAllVersions(delivery.getEventsList().stream().map(RecordedEvent::getVersion).toList())
        .build();
  }

  Call join(Join join, Predicate<String> mayUse, int credit) {
    Call call = new Call(this, join, mayUse);
    call.send(ConsumeRequest.newBuilder().setJoin(join).setCredit(credit));
    return call;
  }

  /** Runs rounds until nothing is left to do now. */
  void settle() {
    long[] rest = {0};
    for (int rounds = 0; rest[0] == 0 && attempt(() -> rest[0] = coordinator.round()); rounds++) {
      assertThat(rounds).as("rounds without a rest").isLessThan(1_000);
    }
  }

  /** Handles failures as {@link GroupThread} does, and returns whether the work succeeded. */
  boolean attempt(Runnable work) {
    try {
      work.run();
      return true;
    } catch (StatusRuntimeException e) {
      coordinator.reset(UNAVAILABLE);
      return false;
    }
  }

  @Override
  public boolean leads() {
    return believesItLeads;
  }

  @Override
  public Optional<String> leader() {
    return Optional.empty();
  }

  @Override
  public CompletableFuture<List<AppendOutcome>> replicate(Command command) {
    try {
      return CompletableFuture.completedFuture(raft.apply(command.toBuilder()));
    } catch (OutcomeUnknownException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** A former leader gets its read index from the new one. */
  @Override
  public CompletableFuture<Void> readBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void announceCommit() {}
}
