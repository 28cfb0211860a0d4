package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;

/**
 * Follows docs/security.md on three machines with systemd. The first is also the operator's
 * workstation.
 */
@Tag("system")
class SecurityPageIT {
  private static final String IN_HOME = "cd /root\n";

  @Test
  void threeMachinesBecomeASecuredClusterWithAGateway() throws IOException {
    Machine.require();
    Path packages = Checkout.file("deploy/target/packages");
    String install = snippet("install-package");
    try (Network network = Network.newNetwork();
        Machine first = new Machine(network, "node-1.example", packages);
        Machine second = new Machine(network, "node-2.example", packages);
        Machine third = new Machine(network, "node-3.example", packages)) {
      List<Machine> machines = List.of(first, second, third);
      InstallationPageIT.onEach(
          machines,
          machine -> {
            machine.start();
            machine.run(install);
          });
      first.run(IN_HOME + snippet("security-certificates"));
      for (Machine machine : machines) {
        copy(first, machine, "secrets/node secrets/node.env");
        machine.run(
            IN_HOME
                + snippet("security-node")
                    .replace("node-2", "node-" + (machines.indexOf(machine) + 1)));
      }
      machines.forEach(machine -> machine.await("journalctl --unit varve | grep 'ready node='"));
      copy(first, third, "secrets/gateway secrets/gateway.env");
      third.run(IN_HOME + snippet("security-gateway"));
      third.await(
          "printf 'GET /ready HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'"
              + " | openssl s_client -quiet -connect 127.0.0.1:4580 | grep -x ready");

      assertThat(
              first.run(
                  IN_HOME + snippet("security-tokens") + "! VARVE_TOKEN=$BILLING varve head 2>&1"))
          .contains("appended at position", "the token 'billing' was revoked");
      machines.forEach(machine ->
          assertThat(machine.log())
              .doesNotContainPattern("varve_[\\w-]{43}")
              .doesNotContain("NO TOKENS"));
    }
  }

  private static void copy(Machine from, Machine to, String files) {
    to.run(
        "echo "
            + from.run("tar -C /root -cz " + files + " | base64 -w0")
            + " | base64 -d | tar -C /root -xz");
  }
}
