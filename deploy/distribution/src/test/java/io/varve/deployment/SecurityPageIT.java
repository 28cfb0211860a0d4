package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Markdown;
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
  @Test
  void threeMachinesBecomeASecuredClusterWithAGateway() throws IOException {
    Machine.require();
    Path packages = Checkout.file("deploy/target/packages");
    String install = ContainerWorkspace.blocks("installation.md", "sh").get(1);
    List<String> page =
        Markdown.blocks(Checkout.file("docs/security.md"), "On Linux machines", "sh").stream()
            .map(block -> "cd /root\n" + block)
            .toList();
    assertThat(page).hasSize(4);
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
      first.run(page.get(0));
      for (Machine machine : machines) {
        copy(first, machine, "secrets/node secrets/node.env");
        machine.run(page.get(1).replace("node-2", "node-" + (machines.indexOf(machine) + 1)));
      }
      machines.forEach(machine -> machine.await("journalctl --unit varve | grep 'ready node='"));
      copy(first, third, "secrets/gateway secrets/gateway.env");
      third.run(page.get(2));
      third.await(
          "printf 'GET /ready HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n'"
              + " | openssl s_client -quiet -connect 127.0.0.1:4580 | grep -x ready");

      assertThat(first.run(page.get(3) + "! VARVE_TOKEN=$BILLING varve head 2>&1"))
          .contains("appended at position", "the token 'billing' was revoked");
      machines.forEach(
          machine ->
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
