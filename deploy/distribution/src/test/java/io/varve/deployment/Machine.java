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
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.DockerImageName;

/**
 * A Debian machine with Java and a running systemd, as a container of {@code varve.docker.base}. A
 * shell runs in it as root, in a directory of this machine's that it may only read.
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

  /** It mounts file systems, and puts each service into a control group. */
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

  /** Returns when systemd has started what there is. */
  void start() {
    container.start();
    // Root needs no sudo, but the commands of a page have it.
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

  /** Returns when a script has ended with 0, which it is run for every second, inside. */
  void await(String script) {
    String loop = "until it_holds; do [ $((left -= 1)) -gt 0 ] || exit 1; sleep 1; done";
    run("left=" + LIMIT.toSeconds() + "\nit_holds() {\n" + script + "\n}\n" + loop);
  }

  /** What the services have logged. */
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

  /** Fails the test where there can be no machines. */
  static void require() {
    Engine.require();
    assertThat(System.getProperty("varve.docker.base", ""))
        .as("this test needs -Dvarve.docker.base with systemd: see deploy/build-base-image")
        .isNotEmpty();
  }
}
