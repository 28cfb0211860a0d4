package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** {@link SteadyCallers} as a process of their own, with the Java client of some release. */
final class ReleasedCallers implements AutoCloseable {
  private final Process process;
  private final Path log;

  /** Starts them, and waits until they append. */
  ReleasedCallers(Release release, ProcessCluster cluster) throws IOException {
    List<String> command =
        ProcessCluster.varve(ProcessCluster.Options.plain().jvmArgs(), cluster.target());
    int classPath = command.indexOf("-cp") + 1;
    release
        .distribution()
        .ifPresent(
            there -> command.set(classPath, there.resolve("lib") + "/*:" + command.get(classPath)));
    command.set(classPath + 1, ReleasedCallers.class.getName());
    log = cluster.directory().resolve("callers.log");
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Eventually.holds(() -> !process.isAlive() || Files.readString(log).contains("appending with"));
    release.distribution().ifPresent(there -> assertThat(log).content().contains(there.toString()));
  }

  /** Calls until standard input ends. */
  public static void main(String[] arguments) throws Exception {
    try (VarveClient client = VarveClient.builder().target(arguments[0]).build()) {
      var unused = client.head(); // Loading the client's classes is not the cluster's doing.
      try (SteadyCallers callers = new SteadyCallers(client)) {
        callers.awaitMore(1);
        System.out.println(
            "appending with "
                + VarveClient.class.getProtectionDomain().getCodeSource().getLocation());
        System.in.transferTo(OutputStream.nullOutputStream());
        callers.assertUndisturbed();
      }
    }
  }

  /** As {@link SteadyCallers#assertUndisturbed}. */
  void assertUndisturbed() throws IOException {
    process.getOutputStream().close();
    Eventually.holds(() -> !process.isAlive());
    String said = Files.readString(log);
    System.out.print(said);
    assertThat(process.exitValue()).as(said).isZero();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
