package io.varve.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

class InspectCommandTest {
  @TempDir Path directory;

  @Test
  void inspectPassesIntactStoreAndDetectsBitFlip() throws Exception {
    try (TestCluster cluster = TestCluster.whole(directory, 1)) {
      cluster.start().awaitReady();
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      for (int i = 0; i < 3; i++) {
        assertThat(cli.run("append", "--source", "a", "--type", "T").exit()).isZero();
      }
    }
    Path node = directory.resolve("node-1");

    JsonNode report = new Cli().run("inspect", node.toString(), "--json").onlyJson();
    assertThat(report.get("outcome").asString()).isEqualTo("sound");
    assertThat(report.get("head").asInt()).isEqualTo(3);
    assertThat(report.get("chainHash").asString()).hasSize(64);
    JsonNode earlier =
        new Cli().run("inspect", node.toString(), "--position", "2", "--json").onlyJson();
    assertThat(earlier.get("position").asInt()).isEqualTo(2);
    assertThat(earlier.get("chainHash")).isNotEqualTo(report.get("chainHash"));

    flipABitOfATable(node);
    Cli.Result damaged = new Cli().run("inspect", node.toString());
    assertThat(damaged.exit()).isEqualTo(1);
  }

  @Test
  void nonDataDirectoryIsRejected() {
    Cli.Result result = new Cli().run("inspect", directory.toString());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("is not a node's data directory");
  }

  private static void flipABitOfATable(Path node) throws IOException {
    Path table;
    try (Stream<Path> files = Files.walk(node.resolve("store"))) {
      table =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max((a, b) -> Long.compare(a.toFile().length(), b.toFile().length()))
              .orElseThrow();
    }
    try (FileChannel file =
        FileChannel.open(table, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      file.read(one, 10);
      file.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ 1)}), 10);
    }
  }
}
