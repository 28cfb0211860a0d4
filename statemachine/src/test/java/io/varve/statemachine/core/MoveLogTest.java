package io.varve.statemachine.core;

import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_OPEN;
import static io.varve.proto.v1.MoveState.MOVE_STATE_RELEASED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_SEALED;
import static io.varve.statemachine.core.TestMoves.SEED;
import static io.varve.statemachine.core.TestMoves.apply;
import static io.varve.statemachine.core.TestMoves.copyChunk;
import static io.varve.statemachine.core.TestMoves.image;
import static io.varve.statemachine.core.TestMoves.step;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.proto.replicated.v1.DropLog;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.Expire;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.replicated.v1.Stamped;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.ImageSummary;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.audit.StoreAudit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the state machine applies the steps of a log move. */
class MoveLogTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(ints = 1)
  void imageCopyResumesOnNodeWithOtherBlockBoundaries(int seed) {
    Random random = new Random(seed);
    List<Command.Builder> appends = Stream.generate(() -> append(random)).limit(200).toList();
    try (StoreCore restarted = bootstrap("b")) {
      appends.subList(0, 77).forEach(command -> apply(restarted, command));
    }
    ImageSummary summary;
    try (StoreCore a = bootstrap("a");
        StoreCore b = open("b");
        StoreCore target = bootstrap("target")) {
      appends.forEach(command -> apply(a, command));
      appends.subList(77, 200).forEach(command -> apply(b, command));
      Stream.of(a, b).forEach(node -> apply(node, step(node, "log", MOVE_STATE_SEALED)));
      summary = image(a, LogImage::summary);
      assertThat(image(a, rows -> rows.read(10, ByteString.EMPTY, 1 << 20)).encoded())
          .isNotEqualTo(image(b, rows -> rows.read(10, ByteString.EMPTY, 1 << 20)).encoded());

      apply(target, step(target, "copy", MOVE_STATE_ARRIVING));
      for (ImageProgress at = ImageProgress.getDefaultInstance();
          at.getSection() < LogImage.SECTIONS; ) {
        at = copyChunk(random.nextBoolean() ? a : b, target, at);
      }
      assertThat(target.logs().count()).isOne();
      apply(target, step(target, "copy", MOVE_STATE_OPEN));
      assertThat(target.logs().count()).isEqualTo(2);
    }

    StoreAudit.Report audit =
        StoreAudit.run(directory.resolve("target"), "copy", Long.MAX_VALUE, (position, head) -> {});
    assertThat(audit.problems()).isEmpty();
    assertThat(ByteString.fromHex(audit.chainHash())).isEqualTo(summary.getChainHash());

    List<Long> remaining = new ArrayList<>();
    StoreAudit.run(
        directory.resolve("target"), "", 0, (done, total) -> remaining.add(total - done));
    assertThat(remaining).as("progress covers all logs").contains(audit.head() - 1).endsWith(0L);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  @Tag("integration")
  void imageCopyResumesOnNodeWithOtherBlockBoundariesOnRemainingSeeds(int seed) {
    imageCopyResumesOnNodeWithOtherBlockBoundaries(seed);
  }

  @Test
  void inFlightCommandsDoNotChangeASealedLog() {
    try (StoreCore core = bootstrap("a")) {
      apply(core, append(new Random(1)));
      LogReader log = core.logs().reader(core.logs().find("log").orElseThrow());
      long head = log.head();
      apply(core, step(core, "log", MOVE_STATE_SEALED));
      Stamped.Builder recorded =
          Stamped.newBuilder()
              .setSaltSeed(SEED)
              .setRecord(NewEvent.newBuilder().setSource("s").setType("T"));

      assertThat(apply(core, append(new Random(2))).outcomes())
          .singleElement()
          .extracting("refusal")
          .isEqualTo(AppendOutcome.Refusal.LOG_MOVING);
      apply(
          core,
          Command.newBuilder()
              .setErase(Erase.newBuilder().setLog("log").addPositions(1).setStamped(recorded)));
      apply(
          core,
          Command.newBuilder()
              .setExpire(
                  Expire.newBuilder()
                      .setLog("log")
                      .addAllStretches(log.stretches(List.of(1L), 1 << 20))));
      apply(
          core,
          Command.newBuilder()
              .setDropLog(DropLog.newBuilder().setName("log").setStamped(recorded)));

      assertThat(log.head()).isEqualTo(head);
      assertThat(log.gone()).isEqualTo(RemovalTotals.NOTHING);
      assertThat(core.reader().head()).as("records of an erasure or drop").isZero();

      Command.Builder abort = step(core, "log", MOVE_STATE_OPEN);
      apply(core, step(core, "log", MOVE_STATE_RELEASED));
      apply(core, abort);
      assertThatThrownBy(log::head).isInstanceOf(LogGoneException.class);
    }
  }

  private StoreCore open(String name) {
    return StoreCore.open(directory.resolve(name), StoreOptions.defaults());
  }

  private StoreCore bootstrap(String name) {
    StoreCore core = open(name);
    apply(
        core,
        Command.newBuilder()
            .setFounding(Founding.newBuilder().setLogIdentity(SEED).setDedupWindow(1_000)));
    apply(
        core,
        Command.newBuilder()
            .setCreateLogs(CreateLogs.newBuilder().setIdentitySeed(SEED).addNames("log")));
    return core;
  }

  private static Command.Builder append(Random random) {
    Command.Builder command = Command.newBuilder();
    Append.Builder append =
        command.getAppendBatchBuilder().setSaltSeed(SEED).addLogs("log").addAppendsBuilder();
    for (int i = random.nextInt(1, 20); i > 0; i--) {
      append
          .addEventsBuilder()
          .setSource("s" + random.nextInt(3))
          .setType("T")
          .setKey("k" + random.nextInt(9))
          .addTags("t" + random.nextInt(4));
    }
    return command;
  }
}
