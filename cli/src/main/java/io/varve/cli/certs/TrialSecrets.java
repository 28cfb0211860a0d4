package io.varve.cli.certs;

import io.varve.client.internal.files.DurableFiles;
import io.varve.gateway.identity.SigningKeys;
import io.varve.node.security.AccessToken;
import io.varve.node.security.NodeTls;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Writes the secrets for nodes, gateways and an administrator; see docs/security.md. */
public final class TrialSecrets {
  private static final String AUTHORITY = "authority.p12";

  /** Certificates are backdated because other clocks may be behind. */
  private static final Duration AGE = Duration.ofHours(1);

  private TrialSecrets() {}

  /**
   * Creates the secrets. If they exist, renews the certificates and keeps the authority, tokens and
   * signing keys.
   *
   * @return whether this was a renewal
   */
  public static boolean write(
      Path directory, List<String> nodeHosts, List<String> gatewayHosts, int days)
      throws IOException, InterruptedException {
    boolean renewed = Files.exists(directory.resolve(AUTHORITY));
    Files.createDirectories(directory);
    if (!renewed && !FileTrees.children(directory).isEmpty()) {
      throw new IOException(directory + " is not empty, and was not created by this command");
    }
    setMode(directory, "rwx------");
    Authority authority = Authority.open(directory.resolve(AUTHORITY));
    authority.issue(
        directory.resolve("node"),
        NodeTls.NODE_NAME,
        names(NodeTls.NODE_NAME, nodeHosts),
        AGE,
        days);
    authority.issue(
        directory.resolve("gateway"),
        "varve-gateway",
        names("varve-gateway", gatewayHosts),
        AGE,
        days);
    authority.issue(
        directory.resolve("client"), "varve-client", List.of("varve-client"), AGE, days);
    if (!Files.exists(directory.resolve("gateway/keys.json"))) {
      SigningKeys.create(directory.resolve("gateway/keys.json"));
    }
    if (!Files.exists(directory.resolve("administrator.sh"))) {
      writeTokens(directory);
    }
    // The top directory restricts access. Subdirectories are mounted into containers that run as
    // other users.
    for (String part : List.of("node", "gateway", "client")) {
      setMode(directory.resolve(part), "rwxr-xr-x");
      for (Path file : FileTrees.children(directory.resolve(part))) {
        setMode(file, "rw-r--r--");
      }
    }
    return renewed;
  }

  private static List<String> names(String own, List<String> hosts) {
    return Stream.concat(Stream.of(own, "localhost", "127.0.0.1", "::1"), hosts.stream())
        .distinct()
        .toList();
  }

  private static void writeTokens(Path directory) throws IOException {
    String administrator = AccessToken.newSecret();
    String gateway = AccessToken.newSecret();
    Files.writeString(
        directory.resolve("node.env"),
        """
        VARVE_SECURITY_ADMINISTRATOR_HASHES=%s
        VARVE_SECURITY_GATEWAY_TOKENS=%s
        """
            .formatted(AccessToken.hashOf(administrator), gateway));
    Files.writeString(directory.resolve("gateway.env"), "VARVE_CLUSTER_TOKEN=" + gateway + "\n");
    String client =
        directory.resolve("client").toAbsolutePath().normalize().toString().replace("'", "'\\''");
    Files.writeString(
        directory.resolve("administrator.sh"),
        """
        export VARVE_TLS_CA='%1$s/ca.crt'
        export VARVE_TLS_CERT='%1$s/tls.crt'
        export VARVE_TLS_KEY='%1$s/tls.key'
        export VARVE_TOKEN='%2$s'
        """
            .formatted(client, administrator));
  }

  private static void setMode(Path path, String mode) throws IOException {
    if (DurableFiles.hasPosixModes(path)) {
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }
  }
}
