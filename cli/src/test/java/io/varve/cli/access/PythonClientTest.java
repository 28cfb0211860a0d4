package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Python client's own tests against real nodes. */
@Tag("system")
class PythonClientTest {
  @TempDir Path directory;

  @Tag("sample")
  @Test
  void passesWithTheOldestLibraries() {
    assertTestsPass(PythonPackage.DEBIAN);
  }

  @Test
  void passesWithTheNewestLibraries() {
    assertTestsPass(PythonPackage.NEWEST);
  }

  private void assertTestsPass(PythonPackage python) {
    try (TestCluster cluster = TestCluster.whole(directory, 3).start().awaitReady()) {
      List<String> pytest = python.command("-m", "pytest", "-q", "-p", "no:cacheprovider");
      pytest.add(2, "VARVE_TARGET=" + cluster.target());
      if (python == PythonPackage.DEBIAN) {
        pytest.add("--ignore=tests/test_tracing.py"); // Debian lacks OpenTelemetry.
      }

      assertThat(Programs.run(pytest)).containsPattern("(?m)^\\d+ passed in ");
    }
  }
}
