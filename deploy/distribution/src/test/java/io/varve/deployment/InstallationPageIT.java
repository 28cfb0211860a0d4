package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;

/** Follows docs/installation.md on machines with systemd, and tries each result as a neighbour. */
@Tag("system")
class InstallationPageIT {
  private static final Path PACKAGES = Checkout.file("deploy/target/packages");

  private static final String IN_HOME = "cd /root\n";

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
  void packageAndArchiveAsShippedServeOnlyTheirMachine() {
    Machine.require();
    try (Network network = Network.newNetwork();
        Machine machine = new Machine(network, "node-1.example", PACKAGES);
        Machine neighbour = new Machine(network, "neighbour.example", PACKAGES)) {
      Machine.onEach(List.of(machine, neighbour), InstallationPageIT::startAndInstall);
      assertThat(machine.run(snippet("install-single"))).contains("appended at position 1");
      machine.run(
          """
          varve token keygen --out /etc/varve/signing-keys.json
          chown varve /etc/varve/signing-keys.json
          systemctl start varve-gateway
          """);
      machine.await("journalctl --unit varve-gateway | grep 'ready http='");
      assertNoPortIsOpen(neighbour);

      machine.run(snippet("install-remove").replace("apt remove", "apt remove --yes"));
      machine.run("[ -z \"$(find /proc -maxdepth 1 -user varve)\" ]");
      machine.run("! command -v varve");
      machine.run("ls /var/lib/varve/raft /etc/varve/node.yaml");

      machine.run("cp varve-*.tar.gz /opt && cd /opt\n" + snippet("install-archive"));
      String node =
          "cd /opt/varve-*/; runuser -u varve -- ./varve node --config examples/node.yaml";
      assertThat(machine.attempt(node + " --set listen=0.0.0.0:4520"))
          .contains("without TLS a node serves only its own machine")
          .doesNotEndWith("exit 0");
      machine.run(node + " >/tmp/node.out 2>&1 &");
      machine.await("grep 'ready node=' /tmp/node.out");
      assertThat(machine.run("/opt/varve-*/varve read --target 127.0.0.1:4520"))
          .contains("AccountOpened");
      assertNoPortIsOpen(neighbour);
    }
  }

  private static void assertNoPortIsOpen(Machine neighbour) {
    for (int port : List.of(4520, 4521, 4522, 4580, 4582)) {
      assertThat(neighbour.attempt("bash -c ': </dev/tcp/node-1.example/" + port + "'"))
          .contains("Connection refused");
    }
  }

  @Test
  void documentedClusterServesOnlyCallersWithCredentials() {
    Machine.require();
    assertThat(snippet("install-build")).as("run by this build").startsWith("mvn -B -DskipTests");
    try (Network network = Network.newNetwork();
        Machine first = new Machine(network, "node-1.example", PACKAGES);
        Machine second = new Machine(network, "node-2.example", PACKAGES);
        Machine third = new Machine(network, "node-3.example", PACKAGES);
        Machine gateway = new Machine(network, "gateway.example", PACKAGES);
        Machine workstation = new Machine(network, "workstation.example", PACKAGES)) {
      List<Machine> nodes = List.of(first, second, third);
      Machine.onEach(
          List.of(first, second, third, gateway, workstation), InstallationPageIT::startAndInstall);
      try {
        workstation.run(IN_HOME + snippet("install-certificates"));
        for (Machine node : nodes) {
          workstation.copy("secrets/node secrets/node.yaml", node);
          String id = "node-" + (nodes.indexOf(node) + 1);
          node.run(IN_HOME + snippet("install-start").replace("node-2", id));
        }
        nodes.forEach(node -> node.await("journalctl --unit varve | grep 'ready node='"));
        assertThat(workstation.run(IN_HOME + snippet("install-verify")))
            .contains("leader node-", "appended at position 1");

        workstation.run(IN_HOME + snippet("install-gateway-certificate"));
        workstation.copy("secrets/gateway secrets/gateway.yaml", gateway);
        gateway.run(IN_HOME + snippet("install-gateway"));
        gateway.await("journalctl --unit varve-gateway | grep 'ready http='");

        assertThat(
                workstation.run(
                    IN_HOME
                        + snippet("security-tokens")
                        + "! VARVE_TOKEN=$BILLING varve head 2>&1"))
            .contains("appended at position", "the token 'billing' was revoked");
        assertOnlyHealthIsOpen(workstation);
        assertThat(second.run("find /etc/varve -type f -perm /o=rwx ! -name gateway.yaml"))
            .isEmpty();
        Stream.of(first, second, third, gateway)
            .forEach(
                machine -> assertThat(machine.log()).doesNotContainPattern("varve_[\\w-]{43}"));
      } catch (AssertionError | RuntimeException e) {
        Stream.of(first, second, third, gateway).map(Machine::log).forEach(System.err::println);
        throw e;
      }
    }
  }

  /** The neighbour knows the CA's certificate, which is no secret. */
  private static void assertOnlyHealthIsOpen(Machine neighbour) {
    String target = " --target node-1.example:4520 --deadline 20";
    String trusting = " --tls-ca /root/secrets/client/ca.crt";
    for (String command :
        List.of(
            "read",
            "append --source account-7 --type Forged",
            "backup /tmp/copy",
            "erase --prefix account- --reason none --yes")) {
      assertThat(neighbour.attempt("varve " + command + target + trusting))
          .contains("the caller presented no certificate")
          .doesNotEndWith("exit 0");
    }
    assertThat(neighbour.attempt("varve read" + target)).contains("it speaks TLS");
    assertThat(get(neighbour, "node-1.example:4521", "/")).contains("alert");
    assertThat(get(neighbour, "node-1.example:4522", "/ready")).contains("HTTP/1.1 200");
    assertThat(get(neighbour, "node-1.example:4522", "/metrics")).contains("HTTP/1.1 403");
    Eventually.holds(
        () -> get(neighbour, "gateway.example:4580", "/ready").contains("HTTP/1.1 200"));
    assertThat(get(neighbour, "gateway.example:4580", "/metrics")).contains("HTTP/1.1 404");
    assertThat(get(neighbour, "gateway.example:4582", "/metrics")).contains("HTTP/1.1 403");
    for (String path : List.of("/v1/events?source=account-7", "/v1/cluster", "/v1/stats")) {
      assertThat(get(neighbour, "gateway.example:4580", path)).contains("HTTP/1.1 401");
    }
  }

  private static String get(Machine from, String address, String path) {
    return from.attempt(
        "printf 'GET %2$s HTTP/1.1\\r\\nHost: %1$s\\r\\nConnection: close\\r\\n\\r\\n' | timeout 60 openssl s_client -quiet -connect %1$s"
            .formatted(address, path));
  }

  private static void startAndInstall(Machine machine) {
    machine.start();
    machine.run(snippet("install-package"));
  }
}
