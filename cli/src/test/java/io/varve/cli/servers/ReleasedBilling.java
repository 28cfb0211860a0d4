package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.client.VarveClient;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.ProjectionRunner;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;

/**
 * Checks the log {@code billing} of a released data set: a group that retries parked sources, a
 * draft-07 schema, and the projection that {@link ProjectionFixture} has run.
 */
final class ReleasedBilling {
  private ReleasedBilling() {}

  static void assertInForce(String target) {
    assertParkedSourceIsRetried(target);
    assertThat(bill(target, "true").err()).contains("\"type\" at \"/amount\"");
    assertThat(bill(target, "2").exit()).as("draft-07 ignores the maximum beside $ref").isZero();
  }

  private static Cli.Result bill(String target, String amount) {
    return new Cli()
        .with("VARVE_TARGET", target)
        .with("VARVE_LOG", ProjectionFixture.LOG)
        .run("append", "--source=invoice-2", "--type=Billed", "--data={\"amount\":" + amount + "}");
  }

  /** The release has parked invoice-1 after one attempt. Nothing here resumes it. */
  @SuppressWarnings("try") // The consumer works while the block runs.
  private static void assertParkedSourceIsRetried(String target) {
    CompletableFuture<String> delivered = new CompletableFuture<>();
    GroupConsumer.RawHandler handler =
        job -> delivered.complete(job.event().source() + ", attempt " + job.delivery().attempt());
    try (VarveClient client = VarveClient.builder().target(target).build();
        var _ =
            GroupConsumer.builder(client.log(ProjectionFixture.LOG), "mailer")
                .otherwise(handler)
                .start()) {
      assertThat(delivered).succeedsWithin(Eventually.TIMEOUT).isEqualTo("invoice-1, attempt 2");
    }
  }

  /** Both sources have three events. The release's checkpoint is after the second of each. */
  static void assertProjectionResumes(Path dump, String target) throws Exception {
    List<String> applied = new CopyOnWriteArrayList<>();
    try (VarveClient client = VarveClient.builder().target(target).build();
        RestoredDatabase restored = RestoredDatabase.from(dump)) {
      DataSource database = restored.pool();
      VarveClient log = client.log(ProjectionFixture.LOG);
      assertThat(
              JdbcCheckpointStore.of(database).checkpoints("payments", 1).stream()
                  .flatMap(checkpoint -> checkpoint.parked().stream()))
          .singleElement()
          .satisfies(
              parked -> assertThat(parked.events()).isEqualTo(2),
              parked -> assertThat(parked.error()).contains("unknown account"));
      try (ProjectionRunner<Connection> runner =
          ProjectionFixture.start(
              log, database, (event, _) -> applied.add(event.source() + "@" + event.version()))) {
        runner.await(log.head().position(), Eventually.TIMEOUT);
        Eventually.value(runner::parked, List::isEmpty);
        assertThat(applied)
            .hasSize(4)
            .contains("healthy@3")
            .containsSubsequence("parked@1", "parked@2", "parked@3");
      }
    }
  }
}
