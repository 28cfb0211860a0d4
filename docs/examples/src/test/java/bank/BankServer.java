package bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.varve.testing.Eventually;
import io.varve.testing.ProgramRun;
import io.varve.testing.PythonPackage;
import io.varve.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The TypeScript or Python bank, as its {@code run} script starts it. */
final class BankServer implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private final Path project;
  private final Path output;
  private final List<String> environment;
  private final Process process;
  private boolean allowsWarnings;

  BankServer(Path project, String target, String log) throws IOException {
    this.project = project;
    this.output = Files.createTempFile(project.getParent(), "output", ".log");
    Path python = Path.of(PythonPackage.NEWEST.interpreter()).getParent();
    this.environment =
        List.of(
            "env",
            "VARVE_TARGET=" + target,
            "VARVE_LOG=" + log,
            "PORT=" + FreePorts.next(),
            "PATH=" + python + ":" + System.getenv("PATH"),
            // The interpreter has the other packages already.
            "PIP_NO_INDEX=1",
            "PIP_NO_BUILD_ISOLATION=false");
    this.process =
        new ProcessBuilder(command("exec ./run"))
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
  }

  BankServer awaitReady() {
    Eventually.holds(
        "the bank to answer",
        LIMIT,
        () -> {
          if (!process.isAlive()) {
            throw new IllegalStateException("the bank has ended: " + contentOf(output.toFile()));
          }
          return tryToRun("curl -sf 127.0.0.1:$PORT/totals").exit() == 0;
        },
        () -> contentOf(output.toFile()));
    return this;
  }

  /** Runs a shell script in the project, with the server's environment. */
  ProgramRun tryToRun(String script) throws IOException, InterruptedException {
    return ProgramRun.of(project, LIMIT, command(script));
  }

  String run(String script) throws IOException, InterruptedException {
    ProgramRun run = tryToRun(script);
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output();
  }

  String get(String path) throws IOException, InterruptedException {
    return run("curl -sf 127.0.0.1:$PORT/" + path);
  }

  /** Returns the response's body and status. */
  String post(String path, String json) throws IOException, InterruptedException {
    return run("curl -s -w '%%{http_code}' 127.0.0.1:$PORT/%s --json '%s'".formatted(path, json));
  }

  private String[] command(String script) {
    List<String> words = new ArrayList<>(environment);
    words.addAll(List.of("sh", "-c", script));
    return words.toArray(String[]::new);
  }

  BankServer allowingWarnings() {
    allowsWarnings = true;
    return this;
  }

  /** Expects a graceful stop, and by default no warning of the client. */
  @Override
  public void close() {
    try {
      process.destroy();
      assertThat(process.onExit()).succeedsWithin(Eventually.TIMEOUT);
      if (!allowsWarnings) {
        assertThat(output)
            .content()
            .doesNotContain("VarveError", "Traceback", "read model", "group");
      }
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
