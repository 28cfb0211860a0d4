package io.varve.testing.nodes;

import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The samples that {@code tests/released/store-integrations} saves: what a release's read models,
 * Java buffer, Kafka connector and Pekko plugin have stored, and the node that they have used.
 */
public final class ReleasedIntegrations {
  /** The name of {@link #samples}, for {@code @MethodSource}. */
  public static final String SAMPLES = "io.varve.testing.nodes.ReleasedIntegrations#samples";

  /** The name of {@link #older}, for {@code @MethodSource}. */
  public static final String OLDER = "io.varve.testing.nodes.ReleasedIntegrations#older";

  private ReleasedIntegrations() {}

  /** Returns the directory of each release's sample, from 0.8 on. */
  public static Stream<Path> samples() {
    return Releases.dataSets().stream()
        .map(set -> set.resolve("integrations"))
        .filter(Files::exists);
  }

  public static Path newest() {
    return samples().toList().getLast();
  }

  /** Returns the samples before the newest. */
  public static Stream<Path> older() {
    return samples().filter(sample -> !sample.equals(newest()));
  }

  /** Whether a sample has what 0.9 was the first to store. */
  public static boolean isFrom09(Path sample) {
    return Releases.isFrom(Releases.V0_9, sample.getParent());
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
