package io.varve.spring.shop;

import static io.varve.spring.HealthText.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.VarveClient;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.spring.ReadModels;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Read models while the nodes of a three-node cluster stop and start. */
@Tag("system")
class ClusterOutageTest extends ShopTest {
  private static final int SALES = 50;

  @Test
  void twoInstancesAndRebuildApplyEachSaleOnceAcrossLeaderChanges(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.whole(directory, 3).start().awaitReady()) {
      on(cluster, JdbcTotals.class)
          .run(active ->
              on(cluster, JdbcTotals.class)
                  .run(standby -> {
                    sellAcrossLeaderChange(cluster, standby, JdbcTotals.class);
                    assertThat(rows(active, "customer")).containsExactly("ada  " + SALES);
                    assertThat(health(active)).startsWith("UP");
                  }));

      String leader = cluster.awaitLeader();
      cluster.stop(leader);
      on(cluster, RebuildTest.Second.class)
          .run(rebuilt -> {
            assertThat(rows(rebuilt, "customer")).containsExactly("ada  " + SALES);
            cluster.start(leader);
            sellAcrossLeaderChange(cluster.awaitReady(), rebuilt, RebuildTest.Second.class);
            assertThat(rows(rebuilt, "customer")).containsExactly("ada  " + 2 * SALES);
          });
    }
  }

  @Test
  void firstStartWithoutClusterCatchesUpInBackground(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.whole(directory, 1)) {
      on(cluster, JdbcTotals.class)
          .withPropertyValues("varve.warm-up.timeout=0", "varve.deadline=2s")
          .run(context -> {
            assertThat(context).hasNotFailed();
            cluster.start().awaitReady();
            try (VarveClient other = VarveClient.builder().target(cluster.target()).build()) {
              context.getBean(ReadModels.class).await(JdbcTotals.class, sell(Commands.of(other)));
            }
            assertThat(rows(context, "customer")).containsExactly("ada  1");
          });
    }
  }

  private ApplicationContextRunner on(TestCluster cluster, Class<?> readModel) {
    return jdbc(readModel)
        .withPropertyValues(
            "varve.target=" + cluster.target(),
            "varve.log=default",
            "varve.deadline=" + Eventually.TIMEOUT,
            longAwaitTimeout());
  }

  private static CommandResult sell(Commands commands) {
    return commands.run(new Append("ada", new SaleEvent.Sold(1)));
  }

  /** Reads its own write after each sale, and stops the leader halfway through. */
  private static void sellAcrossLeaderChange(
      TestCluster cluster, ApplicationContext context, Class<?> readModel) {
    String leader = cluster.awaitLeader();
    CompletableFuture<Void> halfway = new CompletableFuture<>();
    CompletableFuture<Void> stopped = halfway.thenRunAsync(() -> cluster.stop(leader));
    for (int sale = 1; sale <= SALES; sale++) {
      if (sale == SALES / 2) {
        halfway.complete(null);
      } else if (sale == SALES) {
        stopped.join();
      }
      context.getBean(ReadModels.class).await(readModel, sell(context.getBean(Commands.class)));
    }
    assertThat(cluster.awaitLeader()).isNotEqualTo(leader);
    cluster.start(leader);
    cluster.awaitReady();
  }
}
