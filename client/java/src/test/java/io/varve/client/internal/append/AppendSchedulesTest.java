package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.membership.Replicator;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.statemachine.AppendOutcome;
import io.varve.testing.StartsFirst;
import io.varve.testing.seeds.Seeds;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Appends through real clients, nodes' sessions, forwarding and pipelines, over a model of the
 * network and of Raft, in virtual time.
 */
@StartsFirst
class AppendSchedulesTest {

  private static final Seeds SEEDS = Seeds.random(150);

  @Test
  void appendOutcomesAreCorrectUnderFaults() {
    check(SEEDS.quick());
  }

  @Test
  @Tag("extended")
  void appendOutcomesAreCorrectOnRemainingSeeds() {
    check(SEEDS.remaining());
  }

  private static void check(Seeds seeds) {
    seeds.forEach(seed -> assertThat(new AppendSchedule(seed, raft -> raft).play()).isEmpty());
  }

  @Test
  void sameSeedProducesSameTrace() {
    AppendSchedule one = new AppendSchedule(7, raft -> raft);
    AppendSchedule other = new AppendSchedule(7, raft -> raft);
    one.play();
    other.play();
    assertThat(one.trace()).hasSizeGreaterThan(100).isEqualTo(other.trace());
  }

  @Test
  void detectsUnknownOutcomeReportedAsNotAppended() {
    assertThat(
            findingsWith(raft -> new Replaced(raft, UnaryOperator.identity(), true))
                .filter(finding -> finding.startsWith("denied: "))
                .findFirst())
        .isPresent();
  }

  @Test
  void detectsDuplicatesWhenNodeDropsAppendIds() {
    UnaryOperator<Command> withoutIds =
        command -> {
          Command.Builder changed = command.toBuilder();
          changed
              .getAppendBatchBuilder()
              .getAppendsBuilderList()
              .forEach(Append.Builder::clearAppendId);
          return changed.build();
        };
    assertThat(
            findingsWith(raft -> new Replaced(raft, withoutIds, false))
                .filter(finding -> finding.startsWith("twice: "))
                .findFirst())
        .isPresent();
  }

  private static Stream<String> findingsWith(UnaryOperator<Replicator> bug) {
    return IntStream.rangeClosed(1, 100)
        .boxed()
        .flatMap(seed -> new AppendSchedule(seed, bug).play().stream());
  }

  /** A replicator with a seeded bug. */
  private record Replaced(
      Replicator raft, UnaryOperator<Command> command, boolean unknownIsNotAppended)
      implements Replicator {

    @Override
    public boolean leads() {
      return raft.leads();
    }

    @Override
    public Optional<String> leader() {
      return raft.leader();
    }

    @Override
    public CompletableFuture<List<AppendOutcome>> replicate(Command entry) {
      return raft.replicate(command.apply(entry))
          .exceptionallyCompose(failure ->
              CompletableFuture.failedFuture(
                  unknownIsNotAppended
                      ? new NotAppendedException("wrongly: " + failure)
                      : failure));
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
      return raft.readBarrier();
    }

    @Override
    public void announceCommit() {
      raft.announceCommit();
    }
  }
}
