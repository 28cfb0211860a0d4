package io.varve.cli.access;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Varve;
import io.varve.testing.Eventually;
import io.varve.testing.ProgramRun;
import io.varve.testing.PythonPackage;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the pytest and Node.js examples of docs/testing-your-code.md. */
@Tag("system")
class ClientFixturesTest {

  private static final String PYTEST =
      PythonPackage.DEBIAN.interpreter() + " -Bm pytest -W error::ResourceWarning ";

  enum Runner {
    PYTHON(PYTEST + "test_page.py", "2 passed", PYTEST + "test_killed.py"),
    NODE("node --test-reporter=tap page.mjs", "# pass 2", "node killed.mjs");

    final String examples;
    final String passed;
    final String killed;

    Runner(String examples, String passed, String killed) {
      this.examples = examples;
      this.passed = passed;
      this.killed = killed;
    }
  }

  @TempDir static Path project;
  @TempDir Path bin;
  @TempDir Path temporary;

  @BeforeAll
  static void writeProject() throws Exception {
    TypeScriptPackage.install(project);
    Files.writeString(project.resolve("conftest.py"), snippet("pytest-plugin"));
    Files.writeString(project.resolve("test_page.py"), snippet("pytest-example"));
    Files.writeString(project.resolve("page.mjs"), snippet("node-test-example"));
    Files.writeString(
        project.resolve("test_killed.py"),
        "import os\ndef test_killed(varve): os.kill(os.getpid(), 9)\n");
    Files.writeString(
        project.resolve("killed.mjs"),
        """
        import { createTestLog } from 'varve-client/testing';
        await createTestLog();
        process.kill(process.pid, 'SIGKILL');
        """);
  }

  @ParameterizedTest
  @EnumSource
  void examplesShareOneNodeAndRemoveIt(Runner runner) throws Exception {
    installLauncher(realLauncher());

    assertPasses(runner, "VARVE_LISTEN=ignored ");

    assertThat(Files.readAllLines(bin.resolve("varve.starts"))).hasSize(1);
    awaitCleanup();
  }

  @ParameterizedTest
  @EnumSource
  void killedRunnerLeavesNothingBehind(Runner runner) throws Exception {
    installLauncher(realLauncher());

    ProgramRun run = run(runner.killed);

    assertThat(run.exit()).as(run.output()).isEqualTo(137);
    awaitCleanup();
  }

  @ParameterizedTest
  @EnumSource
  void failedStartShowsTheNodesOutput(Runner runner) throws Exception {
    installLauncher("echo 'needs Java' >&2; exit 1");

    assertThat(run(runner.examples).output()).contains("set VARVE_TARGET", "needs Java");
    awaitCleanup();
  }

  @ParameterizedTest
  @EnumSource
  void examplesUseTheTargetAndDropTheirLogs(Runner runner) throws Exception {
    installLauncher("exit 1");
    try (TestCluster cluster = TestCluster.whole(temporary, 1).start().awaitReady()) {
      String target = "VARVE_TARGET=" + cluster.target() + " ";

      assertPasses(runner, target);

      installLauncher(realLauncher());
      assertThat(run(target + "varve log list --deadline 60").output())
          .contains("default")
          .doesNotContain("test-");
    }
  }

  private void assertPasses(Runner runner, String variables) throws Exception {
    ProgramRun run = run(variables + runner.examples);
    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.output()).contains(runner.passed);
  }

  /** The class path is not an argument, because Java truncates the command lines of processes. */
  private static String realLauncher() {
    return "CLASSPATH='%s' exec '%s/bin/java' -Djava.io.tmpdir=\"${0%%/*}\" -XX:TieredStopAtLevel=1 -Xmx400m %s \"$@\""
        .formatted(
            System.getProperty("java.class.path"),
            System.getProperty("java.home"),
            Varve.class.getName());
  }

  private void installLauncher(String script) throws IOException {
    Path launcher =
        Files.writeString(bin.resolve("varve"), "#!/bin/sh\necho >>\"$0.starts\"\n" + script);
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
  }

  private void awaitCleanup() {
    Eventually.holds(
        "the node and its supervisor have ended",
        () ->
            ProcessHandle.allProcesses()
                .noneMatch(process ->
                    process.info().commandLine().orElse("").contains(temporary.toString())));
    assertThat(temporary).isEmptyDirectory();
  }

  private ProgramRun run(String command) throws Exception {
    return ProgramRun.of(
        project,
        Duration.ofMinutes(3),
        "env",
        "--unset=VARVE_TARGET",
        "PATH=" + bin + ":" + System.getenv("PATH"),
        "TMPDIR=" + temporary,
        "PYTHONPATH=" + PythonPackage.HOME.resolve("src"),
        "sh",
        "-c",
        command);
  }
}
