package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Cli;
import io.varve.client.ClusterOptions;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.VarveClient;
import io.varve.node.NodeConfig;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.nodes.TestCluster;
import io.varve.testing.seeds.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands on cached aggregates end as commands that fold from the log; see {@link ShopModel}. */
@Tag("integration")
class CachedCommandsModelTest {
  private static final int STEPS = 60;
  private static final Seeds SEEDS = Seeds.random(4);

  @TempDir Path root;
  private TestCluster home;
  private TestCluster away;
  private List<VarveClient> clients;

  @BeforeEach
  void start() {
    home = TestCluster.fromConfigFiles(root, List.of("n1"), NodeConfig::load).start().awaitReady();
    away = TestCluster.whole(root.resolve("away"), 1).start().awaitReady();
    clients = List.of(connect(), connect());
  }

  private VarveClient connect() {
    return VarveClient.builder()
        .target(home.target())
        .otherCluster(ClusterOptions.of(away.target()))
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  @AfterEach
  void stop() {
    clients.forEach(VarveClient::close);
    away.close();
    home.close();
  }

  private ShopModel model(long seed, ShopModel.Bug bug) {
    String log = "shop-" + seed;
    cli("log create " + log);
    return new ShopModel(seed, clients.stream().map(client -> client.log(log)).toList(), bug);
  }

  @Test
  void cacheChangesNoOutcomeThroughRestoreAndMove() {
    SEEDS.quick().forEach(this::checkRestoreAndMove);
  }

  @Test
  @Tag("extended")
  void cacheChangesNoOutcomeThroughRestoreAndMoveOnRemainingSeeds() {
    SEEDS.remaining().forEach(this::checkRestoreAndMove);
  }

  private void checkRestoreAndMove(long seed) {
    ShopModel model = model(seed, ShopModel.Bug.NONE);
    Path backups = root.resolve("backups-" + seed);
    model.run(STEPS);
    cli("backup " + backups);
    model.rush();
    model.run(STEPS);

    restore(backups, "shop-" + seed);
    // The new history reaches the versions of the cached states, with other events.
    model.runWithoutCache(STEPS);
    model.rush();
    model.run(STEPS);

    cli("log move shop-%s --yes --force --to=%s".formatted(seed, away.target()));
    model.run(STEPS);
    assertThat(model.outcomes())
        .contains("appended", "rejected", "overtaken", "nested", "erased", "expired", "torn");
  }

  private void restore(Path backups, String log) {
    home.stop();
    FileTrees.delete(home.config("n1").dataDirectory());
    cli("restore " + backups + " --config=" + home.configFile("n1"));
    home.start().awaitReady();
    for (VarveClient client : clients) {
      assertThatThrownBy(client.log(log)::head).isInstanceOf(LogIdentityMismatchException.class);
      client.forgetLogIdentity();
      client.log(log).forgetLogIdentity();
    }
  }

  @Test
  void findsRejectionOnStaleState() {
    assertThatThrownBy(() -> model(1, ShopModel.Bug.KEEPS_FIRST_REJECTION).run(5 * STEPS))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("but was: \"rejected");
  }

  @Test
  void findsDecisionOnErasedValue() {
    assertThatThrownBy(() -> model(2, ShopModel.Bug.HIDES_ERASURES).run(5 * STEPS))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("differs from a fold");
  }

  @Test
  void findsNestedCommandThatMissesPendingEvents() {
    assertThatThrownBy(() -> model(3, ShopModel.Bug.HIDES_PENDING_EVENTS).run(5 * STEPS))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("differs from a fold");
  }

  @Test
  void findsRejectionOnStatesThatNeverHeldTogether() {
    assertThatThrownBy(() -> model(4, ShopModel.Bug.READS_AT_SEVERAL_POSITIONS).run(5 * STEPS))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("never held together");
  }

  @Test
  void findsCommandsThatFight() {
    assertThatThrownBy(() -> model(5, ShopModel.Bug.TAKES_NO_TURNS).rush())
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("commands fight");
  }

  private void cli(String command) {
    Cli.Result result = new Cli().with("VARVE_TARGET", home.target()).run(command.split(" "));
    assertThat(result.exit()).as(command + ": " + result).isZero();
  }
}
