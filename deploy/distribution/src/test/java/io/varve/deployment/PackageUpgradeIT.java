package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.ReadOptions;
import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import io.varve.testing.processes.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.Network;

/**
 * Upgrades the previous release's Debian package on three machines, under load. The first machine
 * is also the operator's workstation.
 */
@Tag("system")
class PackageUpgradeIT {
  private static final String IN_HOME = "cd /root\n";
  private static final String ADMINISTRATOR = ". /root/secrets/administrator.sh\n";
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /** Puts the previous release's program, scripts and configuration into a package. */
  private static final String PACK =
      """
      cd "$1"; chmod 755 .
      cp "$2"/deploy/target/packages/varve_*.deb .
      dpkg-deb --raw-extract varve_*.deb old
      git -C "$2" archive "$4:deploy/distribution/src/packages" | tar -x
      rm -r old/usr/lib/varve old/DEBIAN/md5sums old/DEBIAN/preinst
      cp -r "$3" old/usr/lib/varve
      install -m 755 debian/post* debian/prerm old/DEBIAN
      cp debian/conffiles old/DEBIAN
      install -D -m 644 -t old/etc/varve etc/*
      sed -i 's/^Version: .*/Version: 0.9.0/' old/DEBIAN/control
      dpkg-deb -Znone --root-owner-group --build old previous.deb
      """;

  @TempDir private static Path packages;

  private final Network network = Network.newNetwork();
  private final List<Machine> machines = List.of(machine(1), machine(2), machine(3));
  private final Machine first = machines.getFirst();

  private Machine machine(int number) {
    return new Machine(network, "node-" + number + ".example", packages);
  }

  @BeforeAll
  static void packPreviousRelease() {
    Machine.require();
    Release previous = Release.previous();
    Programs.run(
        List.of(
            "bash",
            "-euc",
            PACK,
            "-",
            packages.toString(),
            Checkout.ROOT.toString(),
            previous.distribution().orElseThrow().toString(),
            previous.name()));
  }

  @BeforeEach
  void installPreviousRelease() {
    Machine.onEach(
        machines,
        machine -> {
          machine.start();
          machine.run("apt install ./previous.deb");
          machine.run(
              "echo VARVE_NODE_ID=node-%d >/etc/default/varve"
                  .formatted(machines.indexOf(machine) + 1));
        });
  }

  @AfterEach
  void stop() {
    machines.forEach(machine -> System.out.println(machine.log()));
    machines.forEach(Machine::close);
    network.close();
  }

  @Test
  void openClusterUpgradesOnceInsecureAndCanThenBeSecured() throws Exception {
    machines.forEach(machine -> machine.run("systemctl enable --now varve"));
    machines.forEach(PackageUpgradeIT::awaitReady);
    try (VarveClient client = client().build();
        Writers writers = new Writers(client, 2)) {
      assertThat(first.attempt(snippet("install-package")))
          .contains("add 'insecure: true'")
          .doesNotEndWith("exit 0");
      assertThat(first.run("varve --version")).contains("0.9.0");
      awaitReady(first);

      upgrade(client, writers, "echo 'insecure: true' >>/etc/varve/node.yaml");
    }
    assertThat(first.attempt("varve doctor --target node-1.example:4520"))
        .contains("insecure: it serves clients at 0.0.0.0:4520");

    machines.forEach(machine -> machine.run("sed -i /^insecure/d /etc/varve/node.yaml"));
    installCertificates("");
    Machine.onEach(machines, machine -> machine.run("systemctl restart varve"));
    machines.forEach(PackageUpgradeIT::awaitReady);
    String read = "varve read --target node-1.example:4520 --source writer-0 --limit 1";
    assertThat(first.attempt(read)).contains("it speaks TLS");
    assertThat(first.run(ADMINISTRATOR + read)).contains("Written");
  }

  @Test
  void securedClusterUpgradesWithoutAChange(@TempDir Path secrets) throws Exception {
    installCertificates(" --host " + addresses(""));
    machines.forEach(machine -> machine.run("systemctl enable --now varve"));
    machines.forEach(PackageUpgradeIT::awaitReady);
    String token =
        first.run(
            ADMINISTRATOR
                + "varve access create shop --rights read,append --target node-1.example:4520");
    TlsOptions tls =
        TlsOptions.trusting(fetch("ca.crt", secrets))
            .withCertificate(fetch("tls.crt", secrets), fetch("tls.key", secrets));
    try (VarveClient client = client().tls(tls).token(token.strip()).build();
        Writers writers = new Writers(client, 2)) {
      upgrade(client, writers, "true");
    }
  }

  private void installCertificates(String moreFlags) {
    first.run(IN_HOME + snippet("security-certificates").strip() + moreFlags);
    for (Machine machine : machines) {
      first.copy("secrets/node secrets/node.env", machine);
      machine.run(IN_HOME + snippet("security-node"));
    }
  }

  private Path fetch(String file, Path directory) throws IOException {
    return Files.writeString(
        directory.resolve(file), first.run("cat /root/secrets/client/" + file));
  }

  /** No append may fail, and every acknowledged one must be in the log. */
  private void upgrade(VarveClient client, Writers writers, String before) throws Exception {
    for (Machine machine : machines) {
      machine.run(before + "\n" + snippet("install-package"));
      assertThat(machine.run("varve --version")).doesNotContain("0.9.0");
      awaitReady(machine);
      int more = writers.acknowledged().size() + 100;
      Eventually.holds("more appends", LIMIT, () -> writers.reached(more));
    }
    writers.stop();
    assertThat(
            client.read(ReadOptions.builder().build()).stream()
                .filter(event -> event.source().startsWith("writer-"))
                .collect(Collectors.toMap(Event::position, Event::id)))
        .isEqualTo(writers.acknowledged());
  }

  /** The host cannot resolve the members' names. */
  private VarveClient.Builder client() {
    return VarveClient.builder().target(addresses(":4520")).learnAddresses(false).deadline(LIMIT);
  }

  private String addresses(String suffix) {
    return machines.stream()
        .map(machine -> machine.address() + suffix)
        .collect(Collectors.joining(","));
  }

  private static void awaitReady(Machine machine) {
    machine.await(
        "journalctl _PID=$(systemctl show --property MainPID --value varve) | grep 'ready node='");
  }
}
