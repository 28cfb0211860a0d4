package io.varve.node.restore;

import static io.varve.proto.v1.ShareAccess.SHARE_ACCESS_NONE;
import static io.varve.proto.v1.ShareAccess.SHARE_ACCESS_READ;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ShareAccess;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three logs get a share at the same position and time, and the log "other" withdraws it. */
class WithdrawalReplayTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

  private final StoreCore core;
  private final OfflineCommands commands;

  WithdrawalReplayTest(@TempDir Path directory) {
    core = StoreCore.open(directory, StoreOptions.defaults());
    commands = new OfflineCommands(core);
    Founding.Builder founding =
        Founding.newBuilder()
            .setLogIdentity(CommandFactory.seed())
            .setLog("default")
            .setDedupWindow(10)
            .setScopeStepLimit(10);
    core.apply(
        1, 1, Command.newBuilder().setFormat(1).setFounding(founding).build().toByteString());
    commands.activate(Capability.SHARES);
    List<String> logs = List.of("acme", "birch", "other");
    commands.apply(CommandFactory.create(logs, NOW));
    logs.forEach(log -> share(log, SHARE_ACCESS_READ));
    share("other", SHARE_ACCESS_NONE);
  }

  @AfterEach
  void close() {
    core.close();
  }

  @Test
  void withdrawalOfAnotherTenantIsIgnored() {
    assertWithdrawnIn(replay());
  }

  @Test
  void withdrawalOfADroppedTenantIsIgnored() {
    dropOther(Optional.empty());
    assertWithdrawnIn(replay());
  }

  @Test
  void withdrawalOfACopyReachesOnlyItsOriginal() {
    dropOther(Optional.empty());
    assertWithdrawnIn(replay(moveOfOther(ByteString.EMPTY), moveOfOther(lineageOfAcme())), "acme");
  }

  @Test
  void withdrawalOfADroppedOriginalReachesOnlyItsCopy() {
    dropOther(Optional.of(NodeIdentity.uuid(lineageOfAcme())));
    assertWithdrawnIn(replay(), "acme");
  }

  @Test
  void withdrawalOfACopyWithoutLineageReachesEveryLogThatMayBeItsOriginal() {
    dropOther(Optional.empty());
    assertWithdrawnIn(replay(moveOfOther(ByteString.EMPTY)), "acme", "birch");
  }

  private Replay.Result replay(NewEvent... later) {
    Replay replay = new Replay(core, log -> true);
    List.of(later).forEach(record -> replay.add(record, log -> false));
    return replay.finish();
  }

  private static void assertWithdrawnIn(Replay.Result result, String... logs) {
    assertThat(result.withdrawn()).map(Replay.Withdrawn::log).containsExactly(logs);
    assertThat(result.sharesToReview()).containsExactly(logs);
  }

  private ByteString lineageOfAcme() {
    return core.logs().reader(core.logs().find("acme").orElseThrow()).logIdentity();
  }

  private void share(String log, ShareAccess access) {
    Append.Builder append = Append.newBuilder();
    append
        .addEventsBuilder()
        .getShareBuilder()
        .setPrefix("p/")
        .setAccess(access)
        .getHolderBuilder()
        .setUser("bob");
    commands.apply(CommandFactory.append(log, append, NOW), Capability.SHARES);
  }

  private void dropOther(Optional<UUID> lineage) {
    commands.apply(CommandFactory.drop("other", ErasureRecord.ofDrop("other", lineage), NOW));
  }

  private static NewEvent moveOfOther(ByteString lineage) {
    return MoveRecord.step(
            "other", LogMove.getDefaultInstance(), LogMove.newBuilder().setLineage(lineage), NOW)
        .getRecords(0);
  }
}
