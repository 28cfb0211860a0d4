package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.Release;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs {@link SteadyCallers} in a separate process, with a released client or in a container. */
public final class CallersProcess implements AutoCloseable {
  private final Process process;
  private final Path log;

  /** Runs a command that invokes {@link #main}, and waits for its first append. */
  public CallersProcess(List<String> command, Path log) throws IOException {
    this.log = log;
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Eventually.holds(() -> !process.isAlive() || Files.readString(log).contains("appending with"));
    assertThat(log).content().contains("appending with");
  }

  /** Starts the process with a release's Java client. */
  static CallersProcess of(Release release, ProcessCluster cluster) throws IOException {
    List<String> command =
        ProcessCluster.varve(ProcessCluster.Options.plain().jvmArgs(), cluster.target());
    int classPath = command.indexOf("-cp") + 1;
    release
        .distribution()
        .ifPresent(
            there -> command.set(classPath, there.resolve("lib") + "/*:" + command.get(classPath)));
    command.set(classPath + 1, CallersProcess.class.getName());
    CallersProcess started =
        new CallersProcess(command, cluster.directory().resolve("callers.log"));
    release
        .distribution()
        .ifPresent(_ -> assertThat(started.log).content().contains(release.name() + "/lib/"));
    return started;
  }

  /**
   * Runs until standard input closes. Arguments: the target and, for TLS, a certificate directory.
   */
  public static void main(String[] arguments) throws Exception {
    VarveClient.Builder builder = VarveClient.builder().target(arguments[0]);
    if (arguments.length > 1) {
      Path tls = Path.of(arguments[1]);
      builder
          .token(System.getenv("VARVE_TOKEN"))
          .tls(
              TlsOptions.trusting(tls.resolve("ca.crt"))
                  .withCertificate(tls.resolve("tls.crt"), tls.resolve("tls.key")));
    }
    try (VarveClient client = builder.build()) {
      var _ = client.head(); // Keep class loading out of the measured latency.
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

  /** Stops the callers, and asserts that no call failed or took 5 s. */
  public void assertUndisturbed() throws IOException {
    process.getOutputStream().close();
    Eventually.holds(() -> !process.isAlive());
    String output = Files.readString(log);
    System.out.print(output);
    assertThat(process.exitValue()).as(output).isZero();
  }

  @Override
  public void close() throws IOException {
    // Not killed: that would leave a container running.
    process.getOutputStream().close();
    Eventually.holds(() -> !process.isAlive());
  }
}
