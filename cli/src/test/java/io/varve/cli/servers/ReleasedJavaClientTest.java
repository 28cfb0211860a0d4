package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.servers.SalesFixture.Kind;
import io.varve.testing.nodes.ReleasedIntegrations;
import io.varve.testing.nodes.ReleasedSales;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Resumes the read models and the restored buffer of a released Java client, from 0.9 on. */
@Tag("integration")
@Execution(ExecutionMode.SAME_THREAD) // Otherwise its invocations would overlap.
@ParameterizedClass
@MethodSource("samples")
class ReleasedJavaClientTest {
  private static TestCluster node;

  @Parameter Path sample;

  static Stream<Path> samples() {
    return ReleasedIntegrations.samples().filter(ReleasedIntegrations::isFrom09);
  }

  @BeforeParameterizedClassInvocation
  static void start(Path sample, @TempDir Path directory) throws IOException {
    node = ReleasedIntegrations.startNode(sample, directory);
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    node.close();
  }

  @Test
  void readModelResumesWithoutRebuild() throws Exception {
    try (RestoredDatabase database = RestoredDatabase.from(sample.resolve("plain.sql"))) {
      ReleasedSales.assertResumes(sample, variant -> run(database, Kind.PLAIN, variant));
    }
  }

  @Test
  void readModelOverPrefixResumesInEachLog() throws Exception {
    try (RestoredDatabase database = RestoredDatabase.from(sample.resolve("prefix.sql"))) {
      ReleasedSales.assertResumes(sample, variant -> run(database, Kind.PREFIX, variant));

      assertThat(SalesFixture.rows(database.pool(), "sales-eu"))
          .containsExactly("customer/eve 10 released", "customer/eve 11 late-handler");
    }
  }

  @Test
  void unfinishedRebuildBlocksStartUntilItCanContinue() throws Exception {
    try (RestoredDatabase database = RestoredDatabase.from(sample.resolve("unfinished.sql"))) {
      assertThat(run(database, Kind.UNFINISHED, "unchanged").getFirst())
          .startsWith("refused: ")
          .contains("rebuild");

      assertThat(run(database, Kind.UNFINISHED, "fixed"))
          .containsExactly(
              "customer/ada 1 released",
              "customer/bob 2 released",
              "customer/bob -3 fixed",
              "customer/bob 4 fixed",
              "customer/ada 5 fixed",
              "customer/ada 6 fixed",
              "customer/bob 7 fixed",
              "customer/cy 8 fixed");
    }
  }

  private static List<String> run(RestoredDatabase database, Kind kind, String variant) {
    try {
      return new SalesFixture(database.pool(), kind, variant).run(node.target());
    } catch (SQLException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void restoredBufferKeepsErasuresAndOffersItsCutEvents(@TempDir Path directory) throws Exception {
    ReleasedFiles.unpack(sample.resolve("buffer.tar.xz"), directory);

    ReleasedBuffer.assertResumesAfterRestore(directory.resolve("buffer"), node.target());
  }
}
