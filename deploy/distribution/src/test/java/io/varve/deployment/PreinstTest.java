package io.varve.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which configurations of 0.9 the Debian package upgrades. */
class PreinstTest {
  private static final String OPEN = "listen: 0.0.0.0:4520\n";

  @TempDir private Path root;

  /** Lines are separated by semicolons. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          listen: 0.0.0.0:4520                                   |                                   | add 'insecure: true'
          members: [{id: n, peerAddress: "a.example:1"}]         |                                   | add 'insecure: true'
          listen: 0.0.0.0:4520;# insecure: true                  |                                   | add 'insecure: true'
          listen: 0.0.0.0:4520;insecure: false                   |                                   | add 'insecure: true'
          listen: 127.0.0.1:4520                                 | VARVE_ADMIN_LISTEN=0.0.0.0:4522   | add 'insecure: true'
          listen: 0.0.0.0:4520;insecure: true                    |                                   |
          listen: 0.0.0.0:4520                                   | VARVE_INSECURE="true"             |
          listen: localhost:1;peerListen: "[::1]:2";adminListen: none |                              |
          members: [{peerAddress: 127.0.0.1:1, clientAddress: 127.0.0.1:2}] |                        |
          insecure: true                                         | VARVE_SECURITY_GATEWAY_TOKENS=abc | tokens but no TLS
          tls:;  certificateChain: /a                            |                                   | TLS but no tokens
          tls:;  certificateChain: /a                            | VARVE_SECURITY_ADMINISTRATOR_HASHES= | TLS but no tokens
          security: {administratorHashes: ab};listen: 0.0.0.0:1  | VARVE_TLS_CERTIFICATE_CHAIN=/a    |
          """)
  void runningNodeUpgradesOnlyIfItKeepsServing(String yaml, String variables, String refusal)
      throws Exception {
    write("run/varve-upgrade/varve", "");
    write("etc/varve/node.yaml", yaml.replace(";", "\r\n"));
    if (variables != null) {
      write("etc/default/varve", variables);
    }
    assertThat(preinst("upgrade", "0.9.0")).contains(refusal == null ? "accepted" : refusal);
  }

  @Test
  void runningGatewayThatAdmitsDevicesNeedsItsLists() throws Exception {
    write("run/varve-upgrade/varve-gateway", "");
    write("etc/varve/gateway.yaml", "identity: {selfRegistration: true, appendTypes: Noted}");
    assertThat(preinst("upgrade", "0.9.0")).contains("appendTypes and appendTags");

    write("etc/default/varve-gateway", "VARVE_IDENTITY_APPEND_TAGS=note");
    assertThat(preinst("upgrade", "0.9.0")).isEqualTo("accepted");
  }

  @Test
  void unusedNodeAndLaterReleasesAreNotChecked() throws Exception {
    write("etc/varve/node.yaml", OPEN);
    assertThat(preinst("upgrade", "0.9.0")).isEqualTo("accepted");

    write("run/varve-upgrade/varve", "");
    assertThat(preinst("upgrade", "0.10.0")).isEqualTo("accepted");
  }

  private void write(String file, String text) throws Exception {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text + "\n");
  }

  private String preinst(String action, String installed) throws Exception {
    Path script = Checkout.file("deploy/distribution/src/packages/debian/preinst");
    var builder = new ProcessBuilder("sh", script.toString(), action, installed);
    builder.redirectErrorStream(true).environment().put("DPKG_ROOT", root.toString());
    Process process = builder.start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    return process.waitFor() == 0 ? "accepted" + printed : printed;
  }
}
