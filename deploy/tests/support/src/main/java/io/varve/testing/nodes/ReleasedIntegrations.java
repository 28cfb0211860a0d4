package io.varve.testing.nodes;

import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The samples that {@code deploy/tests/released/store-integrations} saves: what a release's read
 * models, Kafka connector and Pekko plugin have stored, and the node that they have used.
 */
public final class ReleasedIntegrations {
  /** The name of {@link #samples}, for {@code @MethodSource}. */
  public static final String SAMPLES = "io.varve.testing.nodes.ReleasedIntegrations#samples";

  private ReleasedIntegrations() {}

  /** Returns the directory of each release's sample, from 0.8 on. */
  public static Stream<Path> samples() {
    return Releases.dataSets().stream()
        .map(set -> set.resolve("integrations"))
        .filter(Files::exists);
  }

  /** Starts a copy of a sample's node in {@code directory}. */
  public static TestCluster startNode(Path sample, Path directory) throws IOException {
    try (ZipInputStream zip =
        new ZipInputStream(Files.newInputStream(sample.resolve("node.zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(file);
        } else {
          Files.copy(zip, file);
        }
      }
    }
    return TestCluster.whole(directory, 1).start().awaitReady();
  }
}
