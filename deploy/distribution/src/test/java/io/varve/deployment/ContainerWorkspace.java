package io.varve.deployment;

import static io.varve.testing.Checkout.ROOT;

import io.varve.faults.CallersProcess;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.awaitility.Awaitility;

/**
 * An operator's environment for following the manual: a clone, a shell, the image and a client
 * service.
 */
final class ContainerWorkspace implements AutoCloseable {

  /** Limits JIT compilation, which would use all the CPU that six JVMs share. */
  static final String FRUGAL_JVM = "-XX:TieredStopAtLevel=1";

  final Path directory;
  final String name = "varve-test-" + UUID.randomUUID().toString().substring(0, 8);
  final String image = name + ":frugal";

  ContainerWorkspace(Path directory) {
    this.directory = directory;
    Engine.require();
    Engine.buildImage(name);
    run(
        """
        mkdir deploy
        cp -r '%1$s'/deploy/{compose,compose.yaml,monitoring} deploy
        ln -s '%1$s/deploy/target/varve/varve' .
        printf 'FROM %2$s\\nENV VARVE_JAVA_OPTS=%3$s' | docker build --tag %4$s -
        """
            .formatted(ROOT, name, FRUGAL_JVM, image));
  }

  /** Runs a script that must succeed; returns what it printed. */
  String run(String script) {
    return Programs.run(
            List.of("bash", "-ec", "cd '" + directory + "'\nexec </dev/null\n" + script))
        .strip();
  }

  /** Starts a service in a container, which finds the nodes by their names in a network. */
  CallersProcess service(String network, String target, String certificate, String token)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "docker",
                "run",
                "--rm",
                "--interactive",
                "--no-healthcheck",
                "--user=0",
                "--dns=127.0.0.1",
                "--network=" + network,
                "--env=VARVE_TOKEN=" + token,
                "--volume=" + directory.resolve(certificate) + ":/tls:ro",
                "--entrypoint=java"));
    List<String> classPath = callersClassPath();
    classPath.forEach(entry -> command.add("--volume=" + entry + ":" + entry + ":ro"));
    command.addAll(
        List.of(
            image,
            FRUGAL_JVM,
            "-XX:+UseSerialGC",
            "-Djava.library.path=/opt/varve/lib/native",
            "-cp",
            "/opt/varve/lib/*:" + String.join(":", classPath),
            CallersProcess.class.getName(),
            target,
            "/tls"));
    return new CallersProcess(command, directory.resolve("service.log"));
  }

  /** Returns the class path that {@link CallersProcess} needs in addition to the image's jars. */
  static List<String> callersClassPath() {
    return Stream.of(
            CallersProcess.class,
            Eventually.class,
            Assertions.class,
            Awaitility.class,
            org.hamcrest.Matcher.class)
        .map(type -> type.getProtectionDomain().getCodeSource().getLocation().getPath())
        .toList();
  }

  @Override
  public void close() {
    Engine.removeImage(image);
    Engine.removeImage(name);
  }
}
