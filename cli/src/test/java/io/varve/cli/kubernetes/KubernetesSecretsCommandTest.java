package io.varve.cli.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Lifetime;
import io.varve.gateway.identity.SigningKeys;
import io.varve.node.security.AccessToken;
import io.varve.testing.SelfSigned;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.node.ObjectNode;

@Tag("integration") // each certificate starts keytool
class KubernetesSecretsCommandTest {
  private static final String TOKENS = "--tokens --signing-keys";
  private static final String HOSTS = "--host=db-node,*.db-nodes.shop --gateway-host=db-gateway";
  private static final List<String> LEAVES = List.of("db-tls", "db-gateway-tls", "db-client-tls");

  @AutoClose private final MockKubernetes kubernetes = new MockKubernetes();
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @TempDir Path directory;

  KubernetesSecretsCommandTest() throws IOException {}

  @Test
  void createsMatchingTokensAndReplacesOnlyADeletedOne() throws Exception {
    assertThat(run(TOKENS)).hasSize(5);
    Path keys = write("db-gateway-keys", "keys.json");
    Files.setPosixFilePermissions(keys, PosixFilePermissions.fromString("rw-------"));
    assertThat(SigningKeys.open(keys, false).ids()).hasSize(1);
    assertThat(run(TOKENS)).isEmpty();

    kubernetes.objects.remove("secrets/db-administrator");
    assertThat(run(TOKENS)).containsExactly("db-administrator", "db-access");

    assertThat(kubernetes.value("db-access", "VARVE_SECURITY_ADMINISTRATOR_HASHES"))
        .isEqualTo(AccessToken.hashOf(kubernetes.value("db-administrator", "VARVE_TOKEN")));
    assertThat(kubernetes.value("db-access", "VARVE_SECURITY_BACKUP_HASHES"))
        .isEqualTo(AccessToken.hashOf(kubernetes.value("db-backup-access", "VARVE_TOKEN")));
    assertThat(kubernetes.value("db-access", "VARVE_SECURITY_GATEWAY_TOKENS"))
        .isEqualTo(kubernetes.value("db-gateway-access", "VARVE_CLUSTER_TOKEN"));
  }

  @Test
  void reissuesCertificatesThatAreOldOrHaveOtherNames() throws Exception {
    run(HOSTS);
    String authority = kubernetes.value("db-tls", "ca.crt");

    assertThat(run(HOSTS, Duration.ofDays(364))).isEmpty();
    assertThat(run(HOSTS, Duration.ofDays(366))).containsExactlyInAnyOrderElementsOf(LEAVES);
    assertThat(run(HOSTS + " --host=db.example")).containsExactly("db-tls");
    assertThat(run(HOSTS + " --days=30")).containsExactlyInAnyOrderElementsOf(LEAVES);
    assertLeavesAreOf(authority);
  }

  @Test
  void rotatesTheAuthorityOnlyInSafeSteps() throws Exception {
    String authorities = HOSTS + " --route-trust --authorities=";
    run(authorities + "a");
    String first = kubernetes.value("db-authorities", "a.crt");
    assertThatThrownBy(() -> run(authorities + "b,a")).hasMessageContaining("nobody trusts");

    run(authorities + "a,b");
    String second = kubernetes.value("db-authorities", "b.crt");
    assertLeavesAreOf(first);
    assertThat(kubernetes.value("db-client-tls", "ca.crt"))
        .isEqualTo(first + second)
        .isEqualTo(kubernetes.value("db-route-trust", "tls.crt"));
    assertThatThrownBy(() -> run(authorities + "b")).hasMessageContaining("{b,a}");

    run(authorities + "b,a");
    assertThat(run(HOSTS)).as("the daily job keeps the authorities").isEmpty();
    run(authorities + "b");
    assertLeavesAreOf(second);
    assertThat(kubernetes.objects.get("configmaps/db-trust").at("/data/ca.crt").asString())
        .isEqualTo(second);
    assertThat(kubernetes.secret("db-authorities").path("data").propertyNames())
        .containsOnly("b.crt", "b.key");
  }

  @Test
  void keepsHelmFromDeletingWhatTheFormerChartRendered() throws Exception {
    run(TOKENS + " " + HOSTS);
    for (ObjectNode object : kubernetes.objects.values()) {
      object.withObject("/metadata/annotations").retain("varve.io/signer");
      object
          .withObject("/metadata/labels")
          .put("app.kubernetes.io/part-of", "varve")
          .put("app.kubernetes.io/managed-by", "Helm")
          .remove("varve.io/secrets-of");
    }

    assertThat(run(TOKENS + " " + HOSTS + " --authorities=first")).isEmpty();

    assertThat(kubernetes.objects.values())
        .hasSize(10)
        .extracting(object -> object.findPath("helm.sh/resource-policy").asString(""))
        .containsOnly("keep");
  }

  @Test
  void leavesTheUsersOwnSecretsAlone() throws Exception {
    SelfSigned own = SelfSigned.make(directory, "own", "DNS:varve-node");
    kubernetes.give("db-tls", "tls.crt", Files.readString(own.certificate()));
    kubernetes.give("db-access", "VARVE_SECURITY_GATEWAY_TOKENS", "one,two");
    kubernetes.give("db-gateway-keys", "own.json", "{}");
    Map<String, ObjectNode> before = Map.copyOf(kubernetes.objects);

    assertThat(run(TOKENS + " " + HOSTS)).isEmpty();
    assertThat(printed.toString(StandardCharsets.UTF_8)).contains("db-tls is not from a CA");
    assertThatThrownBy(() -> run(HOSTS + " --authorities=first"))
        .hasMessageContaining("tls.mode=given");
    assertThat(kubernetes.objects).isEqualTo(before);
  }

  @Test
  void unreadableSecretIsNotTakenForMissing() {
    kubernetes.forbidsReads = true;

    assertThatThrownBy(() -> run(TOKENS)).hasMessageContainingAll("db-gateway-keys", "403");
    assertThat(kubernetes.objects).isEmpty();
  }

  private void assertLeavesAreOf(String authority) throws IOException {
    Path file = Files.writeString(directory.resolve("ca.crt"), authority);
    for (String leaf : LEAVES) {
      ReloadingKeyManager pair =
          new ReloadingKeyManager(write(leaf, "tls.crt"), write(leaf, "tls.key"));
      assertThat(ReloadingTrustManager.of(Optional.of(file)).refusal(pair.chain())).isEmpty();
    }
  }

  private Path write(String secret, String key) throws IOException {
    return Files.writeString(directory.resolve(key), kubernetes.value(secret, key));
  }

  private List<String> run(String flags) throws Exception {
    return run(flags, Duration.ZERO);
  }

  private List<String> run(String flags, Duration later) throws Exception {
    Console console =
        Console.of(
            InputStream.nullInputStream(),
            printed,
            printed,
            Map.of(),
            false,
            new Lifetime.OfProcess());
    KubernetesSecretsCommand command = new KubernetesSecretsCommand(new GlobalOptions(), console);
    CommandLine.populateCommand(command, ("--name=db " + flags).split(" "));
    try (KubernetesApi api = kubernetes.client()) {
      return command.run(api, Instant.now().plus(later));
    }
  }
}
