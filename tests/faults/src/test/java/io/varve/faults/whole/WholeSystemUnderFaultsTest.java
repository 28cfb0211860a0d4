package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.Machines;
import io.varve.testing.processes.NodeBug;
import io.varve.testing.processes.ProcessCluster.Options;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** {@link RandomHistory} on three processes under kills, pauses, partitions and power cuts. */
@Tag("faults")
@ResourceLock(Machines.LOCK)
class WholeSystemUnderFaultsTest {
  @RegisterExtension private final Clusters clusters = new Clusters();

  static LongStream seeds() {
    return RandomHistory.seeds(1);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void clusterAgreesWithTheModel(long seed, @TempDir Path directory) {
    RandomHistory.run(new ProcessNodes(clusters, Options.plain()), directory, seed, 100);
  }

  @Test
  void modelDetectsAMissingCacheInvalidation(@TempDir Path directory) {
    Deployment nodes =
        new ProcessNodes(clusters, Options.plain().with(NodeBug.SERVES_OUTDATED_HISTORIES));

    assertThatThrownBy(() -> RandomHistory.run(nodes, directory, 1, 100))
        .cause()
        .hasMessageFindingMatch("\\[(events|the state) of ");
  }

  @ParameterizedTest
  @CsvSource({"BUILD_MISSES_THE_HEAD, events of index ID", "KEEPS_ERASED_VALUES, with erased data"})
  void modelDetectsIndexBugs(NodeBug bug, String finding) {
    try (World world = new World(new ProcessNodes(clusters, Options.plain().with(bug)), 1)) {
      new WriteOperations(world).createLog();
      ExpectedLog tenant = world.logs.get("tenant-1");
      new IndexOperations(world).create(tenant, ExpectedIndex.ID);
      RemovalOperations removals = new RemovalOperations(world);
      assertThatThrownBy(
              () -> {
                Checks.reads(world.client(tenant), tenant);
                removals.eraseField(tenant);
                removals.purge();
              })
          .hasMessageContaining(finding);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "READS_ONLY_THE_FIRST_PREFIX, rows of the read model",
    "GROUP_SKIPS_WAITING_EVENTS, that the consumer has missed",
    "GROUP_REVERSES_DELIVERIES, the order of first deliveries",
    "GROUP_OMITS_NOTICES, that the consumer keeps"
  })
  void modelDetectsBugsThatServicesSee(NodeBug bug, String finding) {
    try (World world = new World(new ProcessNodes(clusters, Options.plain().with(bug)), 1)) {
      WriteOperations writes = new WriteOperations(world);
      writes.createLog();
      ExpectedLog tenant = world.logs.get("tenant-1");

      assertThatThrownBy(
              () -> {
                world.services.check(tenant);
                world.services.stop(tenant);
                for (String marker : List.of("first", "second", "third", "erased", "last")) {
                  writes.append(tenant, ExpectedIndex.noted("ledger", marker).build());
                }
                new RemovalOperations(world)
                    .erase(
                        tenant,
                        List.of(
                            tenant.written.get(0), tenant.written.get(tenant.written.size() - 2)));
                world.services.check(tenant);
              })
          .hasMessageContaining(finding);
    }
  }

  @Test
  void modelDetectsLostIds() {
    Deployment nodes =
        new ProcessNodes(clusters, Options.plain().with(NodeBug.LOSES_IDS_WITHOUT_A_ROW));
    try (World world = new World(nodes, 1)) {
      WriteOperations writes = new WriteOperations(world);
      writes.createLog();
      ExpectedLog tenant = world.logs.get("tenant-1");

      assertThatThrownBy(() -> writes.retryAll(tenant))
          .hasMessageContaining("the retry is recognized");
    }
  }

  @Test
  void modelDetectsTimersLostInAMove(@TempDir Path directory) {
    try (World world =
        new World(
            new ProcessNodes(clusters, Options.plain().with(NodeBug.LOSES_TIMERS_IN_A_MOVE)), 1)) {
      new WriteOperations(world).createLog();
      ExpectedLog tenant = world.logs.get("tenant-1");
      for (int i = 0; i < 8; i++) {
        new TimerOperations(world).set(tenant);
      }
      MoveOperations moves =
          new MoveOperations(
              world,
              new BackupOperations(world, directory.resolve("backups"), /* encrypted= */ true),
              directory);

      assertThatThrownBy(() -> moves.thereAndBack(tenant))
          .hasMessageContaining("[pending timers of tenant-1]");
    }
  }
}
