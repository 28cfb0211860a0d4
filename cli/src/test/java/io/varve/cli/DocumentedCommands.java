package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.demo.DemoPorts;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Manual;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs a manual page's commands in a shell, where {@code ./varve} launches this build. */
public final class DocumentedCommands {
  private final Path directory;

  /**
   * Writes the launcher into the working directory.
   *
   * @param directory the commands' working directory
   */
  public DocumentedCommands(Path directory) throws IOException {
    this.directory = directory;
    Path launcher = directory.resolve("varve");
    Files.writeString(
        launcher,
        "#!/bin/bash\nexec '"
            + String.join(
                "' '",
                QuickJava.command(
                    List.of(
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener")))
            + "' io.varve.cli.Varve \"$@\"\n");
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
  }

  /** Runs a script, every command of which must succeed, and returns what it printed. */
  public String run(String script, Map<String, String> environment)
      throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", "set -e\n" + script)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().putAll(environment);
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(process.exitValue()).as(output).isZero();
    return output;
  }

  /**
   * Runs all commands of a page in one shell against a new demo cluster, and returns their output.
   */
  public String runBesideDemo(String page) throws Exception {
    return runScriptBesideDemo(commandsOf(page));
  }

  static String commandsOf(String page) throws IOException {
    return String.join("", Manual.blocks(Checkout.file(page), "sh"));
  }

  String runScriptBesideDemo(String script) throws Exception {
    DemoPorts ports = ReservedPorts.forDemo();
    String typed = script.replace(DemoPorts.defaults().httpAddress(), ports.httpAddress());
    Cli.Running demo =
        new Cli()
            .start(
                "demo",
                "--data",
                directory.resolve("data").toString(),
                "--port-base",
                Integer.toString(ports.base()));
    try {
      Eventually.holds(() -> demo.out().startsWith("ready ") || demo.result().isDone());
      return run(
          typed,
          Map.of(
              "HOME",
              directory.toString(),
              "no_proxy",
              "*",
              "VARVE_TARGET",
              ports.clientAddresses()));
    } finally {
      demo.stop();
      demo.result().get(1, TimeUnit.MINUTES);
    }
  }
}
