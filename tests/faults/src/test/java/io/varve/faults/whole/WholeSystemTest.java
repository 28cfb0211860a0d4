package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.IndexStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@link RandomHistory} in this process: every fourth seed on three nodes, the others on one. */
@Tag("integration")
@Timeout(600)
class WholeSystemTest {
  private static final long[] SEEDS = RandomHistory.seeds(4).toArray();

  static LongStream remainingSeeds() {
    return LongStream.of(SEEDS).skip(1);
  }

  @Test
  void clusterAgreesWithTheModel(@TempDir Path directory) {
    check(SEEDS[0], directory);
  }

  @Tag("extended")
  @ParameterizedTest(name = "seed {0}", allowZeroInvocations = true)
  @MethodSource("remainingSeeds")
  void clusterAgreesWithTheModelOnRemainingSeeds(long seed, @TempDir Path directory) {
    check(seed, directory);
  }

  private static void check(long seed, Path directory) {
    try (InProcessNodes nodes = new InProcessNodes(directory, seed % 4 == 0 ? 3 : 1)) {
      RandomHistory.run(nodes, directory, seed, 120);
    }
  }

  @Test
  void checksFindANameThatWasNotErased(@TempDir Path directory) {
    try (InProcessNodes nodes = new InProcessNodes(directory, 1);
        World world = new World(nodes, 1)) {
      ExpectedLog log = world.logs.get("default");
      new WriteOperations(world).push(log);
      log.redacted.add(log.written.get(0));
      world.destroyed.add(log.written.get(0).name());

      assertThatThrownBy(() -> Checks.reads(world.client, log)).hasMessageContaining("names in");
      assertThatThrownBy(() -> Checks.files(world)).hasMessageContaining("with erased data");
    }
  }

  @Test
  void indexBuildAndDropResumeAfterMoveAndRestore(@TempDir Path directory) throws IOException {
    try (InProcessNodes first = new InProcessNodes(directory.resolve("home"), 1);
        InProcessNodes second = new InProcessNodes(directory.resolve("away"), 1);
        World home = new World(first, 1);
        World away = home.another(second)) {
      WriteOperations writes = new WriteOperations(home);
      writes.createLog();
      ExpectedLog log = home.logs.get("tenant-1");
      IndexOperations indexes = new IndexOperations(home);
      indexes.create(log, ExpectedIndex.ID);
      for (int i = 0; i < 12; i++) {
        writes.push(log);
      }
      indexes.create(log, ExpectedIndex.PAYLOAD);
      new TimerOperations(home).fire(log);
      new RemovalOperations(home).trim(log);
      new RemovalOperations(home).eraseTag(log);
      new RemovalOperations(home).purge();

      InterceptedCalls.mover(home, away, log.name, InterceptedCalls.NONE).move(events -> {});
      new IndexOperations(away).step(log);
      String backups = directory.resolve("backups").toString();
      away.run("backup", backups).done();
      InterceptedCalls.mover(home, away, log.name, InterceptedCalls.NONE).finish();
      away.run("backup", backups).done();
      away.restore(List.of(backups));
      assertThat(away.client(log).indexes().list())
          .map(IndexStatus::state)
          .containsExactly(IndexStatus.State.DROPPING, IndexStatus.State.BUILDING);

      new RemovalOperations(away).eraseField(log);
      Checks.reads(away.client(log), log);
      new RemovalOperations(away).purge();
    }
  }
}
