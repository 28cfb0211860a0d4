package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;

/**
 * Runs the commands of docs/installation.md on three machines: installs a cluster with a gateway,
 * upgrades a node, and uninstalls one.
 */
@Tag("system")
class InstallationPageIT {
  private static final Path PACKAGES = Checkout.file("deploy/target/packages");

  /** Installs the package under the version that 0.1 to 0.3 had. */
  private static final String DOWNGRADE =
      """
      dpkg-deb --raw-extract varve_*.deb /tmp/old
      sed -i 's/^Version: .*/Version: 0.1.0~SNAPSHOT/' /tmp/old/DEBIAN/control
      dpkg-deb -Znone --build /tmp/old /tmp/old.deb
      dpkg --install /tmp/old.deb
      """;

  @Test
  void packagesContainNativeLibrariesOfOnePlatform() throws IOException {
    Path lib = Checkout.file("deploy/target/packages-parts/varve/lib");
    List<String> inJars = new ArrayList<>();
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, "*.jar")) {
      for (Path jar : jars) {
        try (ZipFile file = new ZipFile(jar.toFile())) {
          file.stream()
              .map(entry -> jar.getFileName() + ": " + entry.getName())
              .filter(name -> name.matches(".*\\.(so|dll|jnilib|dylib)"))
              .forEach(inJars::add);
        }
      }
    }
    assertThat(inJars).isEmpty();
    boolean arm = System.getProperty("os.arch").equals("aarch64");
    assertThat(lib.resolve("native"))
        .isDirectoryContaining("glob:**/librocksdbjni-linux" + (arm ? "-aarch64" : "64") + ".so")
        .isDirectoryNotContaining(arm ? "regex:.*(linux|x86_)64\\.so" : "glob:**aarch*");
  }

  @Test
  void documentedInstallUpgradeAndRemovalWork() throws IOException {
    Machine.require();
    assertThat(snippet("install-build")).as("run by this build").startsWith("mvn -B -DskipTests");
    String install = snippet("install-package");
    String start = snippet("install-start");
    try (Network network = Network.newNetwork();
        Machine first = new Machine(network, "node-1.example", PACKAGES);
        Machine second = new Machine(network, "node-2.example", PACKAGES);
        Machine third = new Machine(network, "node-3.example", PACKAGES)) {
      List<Machine> machines = List.of(first, second, third);
      try {
        onEach(
            machines,
            machine -> {
              machine.start();
              machine.run(install);
              String itself = "node-" + (machines.indexOf(machine) + 1);
              assertThat(start).contains("node-2");
              machine.run(start.replace("node-2", itself));
              machine.await("journalctl --unit varve | grep 'ready node=" + itself + "'");
            });
        assertThat(first.run(snippet("install-verify")))
            .contains("leader node-")
            .contains("appended at position 1");

        first.run(snippet("install-gateway"));
        first.await("journalctl --unit varve-gateway | grep 'ready http='");

        String process = "systemctl show --property MainPID varve";
        second.run(DOWNGRADE);
        String before = second.run(process);
        second.run(install);
        assertThat(second.run("systemctl is-active varve")).isEqualTo("active\n");
        assertThat(second.run(process)).as("another process than before").isNotEqualTo(before);

        third.run(snippet("install-remove").replace("apt remove", "apt remove --yes"));
        third.run("[ -z \"$(find /proc -maxdepth 1 -user varve)\" ]");
        third.run("! command -v varve");
        third.run("ls /var/lib/varve/raft /etc/varve/node.yaml");
        third.run("cp varve-*.tar.gz /tmp && cd /tmp\n" + snippet("install-archive"));
      } catch (AssertionError | RuntimeException e) {
        machines.forEach(machine -> System.err.println(machine.log()));
        throw e;
      }
    }
  }

  static void onEach(List<Machine> machines, Consumer<Machine> work) {
    CompletableFuture.allOf(
            machines.stream()
                .map(machine -> CompletableFuture.runAsync(() -> work.accept(machine)))
                .toArray(CompletableFuture[]::new))
        .join();
  }
}
