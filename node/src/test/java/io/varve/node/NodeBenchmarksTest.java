package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.pipeline.PipelineBench;
import io.varve.node.read.SubscribeBench;
import io.varve.testing.Programs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs this module's benchmarks at a tiny size. */
@Tag("system")
class NodeBenchmarksTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"core", "none"})
  void pipeline(String replicator) {
    assertThat(run(PipelineBench.class, replicator, "4", "1", "1"))
        .containsPattern("\\d appends/s");
  }

  @Test
  void subscribe() {
    assertThat(run(SubscribeBench.class, "1000", "1"))
        .containsPattern("scan: .* 128.000 bytes")
        .containsPattern("subscribe: .* 128.000 bytes");
  }

  private String run(Class<?> main, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    return Programs.run(command);
  }
}
