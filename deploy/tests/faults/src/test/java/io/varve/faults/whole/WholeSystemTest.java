package io.varve.faults.whole;

import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@link RandomHistory} in this process: every fourth seed on three nodes, the others on one. */
@Tag("integration")
@Timeout(600)
class WholeSystemTest {
  static LongStream seeds() {
    return RandomHistory.seeds(4);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void clusterAgreesWithTheModel(long seed, @TempDir Path directory) {
    try (InProcessNodes nodes = new InProcessNodes(directory, seed % 4 == 0 ? 3 : 1)) {
      RandomHistory.run(nodes, directory, seed, 120);
    }
  }
}
