package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Volume;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.DockerImageName;

/**
 * A Debian machine with Java and a running systemd, as a container of {@code varve.docker.base}.
 * Scripts run in it as root, in a host directory that is mounted read-only.
 */
final class Machine implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final String DIRECTORY = "/packages";

  private final GenericContainer<?> container;
  private final Path directory;

  Machine(Network network, String name, Path directory) {
    this.directory = directory;
    this.container =
        new GenericContainer<>(DockerImageName.parse(System.getProperty("varve.docker.base")))
            .withImagePullPolicy(image -> false)
            .withNetwork(network)
            .withNetworkAliases(name)
            .withEnv("container", "docker")
            .withCommand("/sbin/init")
            .withCreateContainerCmdModifier(this::letSystemdRun);
  }

  /** Allows systemd to mount file systems and to put each service into a control group. */
  private void letSystemdRun(CreateContainerCmd command) {
    Objects.requireNonNull(command.getHostConfig())
        .withCapAdd(Capability.SYS_ADMIN)
        .withSecurityOpts(List.of("seccomp=unconfined", "apparmor=unconfined"))
        .withCgroupnsMode("host")
        .withTmpFs(Map.of("/run", "", "/run/lock", ""))
        .withBinds(
            new Bind("/sys/fs/cgroup", new Volume("/sys/fs/cgroup"), AccessMode.rw),
            new Bind(directory.toString(), new Volume(DIRECTORY), AccessMode.ro));
  }

  /** Starts the container, and waits until systemd has finished booting. */
  void start() {
    container.start();
    // Root needs no sudo, but the manual's commands use it.
    run("printf '#!/bin/sh\\nexec \"$@\"\\n' >/usr/bin/sudo && chmod 755 /usr/bin/sudo");
    Eventually.holds(
        "systemd runs",
        LIMIT,
        () -> execute("systemctl is-system-running").getStdout().startsWith("running"));
  }

  /** Runs a script, every command of which must succeed, and returns what it printed. */
  String run(String script) {
    ExecResult result = execute("set -e\n" + script);
    assertThat(result.getExitCode()).as("%s:%n%s", script, result).isZero();
    return result.getStdout();
  }

  /** Retries a script in the container every second, until it succeeds. */
  void await(String script) {
    String loop = "until it_holds; do [ $((left -= 1)) -gt 0 ] || exit 1; sleep 1; done";
    run("left=" + LIMIT.toSeconds() + "\nit_holds() {\n" + script + "\n}\n" + loop);
  }

  /** Runs a script that may fail; returns all that it printed, then "exit" and its code. */
  String attempt(String script) {
    return execute("(set -e\n" + script + "\n) 2>&1; echo exit $?").getStdout().strip();
  }

  /** Copies files from this machine's {@code /root} to that of another. */
  void copy(String files, Machine to) {
    String archive = run("tar -C /root -cz " + files + " | base64 -w0");
    to.run("echo " + archive + " | base64 -d | tar -C /root -xz");
  }

  /** The IP address, which the host can reach too. */
  String address() {
    return run("hostname -i").strip();
  }

  /** Works on all machines at once. */
  static void onEach(List<Machine> machines, Consumer<Machine> work) {
    CompletableFuture.allOf(
            machines.stream()
                .map(machine -> CompletableFuture.runAsync(() -> work.accept(machine)))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  /** Returns the journal of the Varve services. */
  String log() {
    return execute("journalctl --no-pager --unit 'varve*'").getStdout();
  }

  private ExecResult execute(String script) {
    try {
      return container.execInContainer("sh", "-c", "cd " + DIRECTORY + "\n" + script);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    container.stop();
  }

  /** Fails the test unless Docker and a base image are available. */
  static void require() {
    Engine.require();
    assertThat(System.getProperty("varve.docker.base", ""))
        .as("this test needs -Dvarve.docker.base with systemd: see deploy/build-base-image")
        .isNotEmpty();
  }
}
