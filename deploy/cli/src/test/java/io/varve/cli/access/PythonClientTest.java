package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the Python client's own tests against real nodes. */
@Tag("system")
@Tag("sample")
class PythonClientTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void itsTestsPass(PythonPackage python) {
    try (TestCluster cluster = TestCluster.whole(directory, 3).start().awaitReady()) {
      List<String> pytest = python.command("-m", "pytest", "-q", "-p", "no:cacheprovider");
      pytest.add(2, "VARVE_TARGET=" + cluster.target());

      assertThat(Programs.run(pytest)).containsPattern("(?m)^\\d+ passed in ");
    }
  }
}
