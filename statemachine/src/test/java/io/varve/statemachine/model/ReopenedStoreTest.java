package io.varve.statemachine.model;

import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.core.StoreCore;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.io.TempDir;

/** Opens its store for each command, so that a test can inspect or damage it in between. */
abstract class ReopenedStoreTest {
  @TempDir Path store;
  private long index;

  List<AppendOutcome> apply(Command.Builder command) {
    try (StoreCore core =
        StoreCore.open(store, CoreReplica.SMALL.toBuilder().flushOnClose(true).build())) {
      return core.apply(1, index++, command.build().toByteString()).outcomes();
    }
  }

  void bootstrap(int level) {
    Command.Builder command = Command.newBuilder().setFormat(level);
    command
        .getFoundingBuilder()
        .setLogIdentity(Planner.id(1))
        .setLog("default")
        .setDedupWindow(9)
        .setScopeStepLimit(9);
    apply(command);
  }

  AppendOutcome append(NewEvent.Builder entry) {
    AppendBatch.Builder batch =
        AppendBatch.newBuilder()
            .setSaltSeed(Planner.id(2))
            .addAppends(Append.newBuilder().addEvents(entry));
    return apply(Planner.command(batch).toBuilder()).get(0);
  }

  <T> T inspect(Function<LogReader, T> query) {
    try (StoreCore core = StoreCore.open(store, CoreReplica.SMALL)) {
      return query.apply(core.reader());
    }
  }
}
