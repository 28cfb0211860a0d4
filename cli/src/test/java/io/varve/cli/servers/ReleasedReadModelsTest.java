package io.varve.cli.servers;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.databases.PostgresServer;
import io.varve.testing.nodes.ReleasedIntegrations;
import io.varve.testing.nodes.ReleasedSales;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Resumes the read models of the released Python and TypeScript clients. */
@Tag("system")
class ReleasedReadModelsTest {
  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource(ReleasedIntegrations.SAMPLES)
  void pythonResumesWithoutRebuild(Path sample) throws Exception {
    String program = Checkout.file("tests/released/read_model.py").toString();
    String dump = Files.copy(sample.resolve("python.sql"), directory.resolve("dump")).toString();
    try (TestCluster node = ReleasedIntegrations.startNode(sample, directory)) {
      ReleasedSales.assertResumes(
          sample,
          variant -> run(PythonPackage.DEBIAN.command(program, node.target(), dump, variant)));
    }
  }

  @ParameterizedTest
  @MethodSource(ReleasedIntegrations.SAMPLES)
  void typeScriptResumesWithoutRebuild(Path sample, @TempDir Path clone) throws Exception {
    String program = Checkout.file("tests/released/read-model.mjs").toString();
    String client = TypeScriptPackage.build(clone).toString();
    String database = ReleasedFiles.restore(sample.resolve("typescript.sql"), POSTGRES);
    try (TestCluster node = ReleasedIntegrations.startNode(sample, directory)) {
      ReleasedSales.assertResumes(
          sample,
          variant -> run(List.of("node", program, client, node.target(), database, variant)));
    }
  }

  private static List<String> run(List<String> command) {
    return Programs.run(command).lines().toList();
  }
}
