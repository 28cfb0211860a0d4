package io.varve.cli.certs;

import io.varve.config.HostAndPort;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;

/** Writes the configuration of a secured cluster's machines; see docs/installation.md. */
final class ClusterFiles {
  private static final String NODE =
      """
      # Every node has this file, and VARVE_NODE_ID tells it which member it is. docs/configuration.md explains every key.
      dataDirectory: /var/lib/varve
      listen: 0.0.0.0:4520
      peerListen: 0.0.0.0:4521
      adminListen: 0.0.0.0:4522
      members:
      %s\
      tls:
        certificateChain: /etc/varve/node-tls/tls.crt
        privateKey: /etc/varve/node-tls/tls.key
        trustedCertificates: /etc/varve/node-tls/ca.crt
      security:
        administratorHashes: "%s"
        gatewayTokens: "%s"
      """;

  private static final String MEMBER =
      """
        - id: node-%d
          clientAddress: "%s"
          peerAddress: "%s"
      """;

  private static final String GATEWAY =
      """
      # Every gateway has this file. docs/gateway-reference.md explains every key.
      listen: 0.0.0.0:4580
      adminListen: 0.0.0.0:4582
      targets: "%s"
      admin: "%s"
      tls:
        certificateChain: /etc/varve/gateway-tls/tls.crt
        privateKey: /etc/varve/gateway-tls/tls.key
      cluster:
        certificateChain: /etc/varve/gateway-tls/tls.crt
        privateKey: /etc/varve/gateway-tls/tls.key
        trustedCertificates: /etc/varve/gateway-tls/ca.crt
        token: "%s"
      identity:
        signingKeys: /etc/varve/gateway-tls/keys.json
      """;

  private ClusterFiles() {}

  /**
   * Writes {@code node.yaml} and {@code gateway.yaml} with the tokens in {@code directory}.
   *
   * @throws IOException also if one exists with other content, which may be the operator's edit
   */
  static void write(Path directory, List<String> hosts) throws IOException {
    Properties tokens = new Properties();
    for (String file : List.of("node.env", "gateway.env")) {
      try (Reader variables = Files.newBufferedReader(directory.resolve(file))) {
        tokens.load(variables);
      }
    }
    StringBuilder members = new StringBuilder();
    for (int i = 0; i < hosts.size(); i++) {
      members.append(MEMBER.formatted(i + 1, at(hosts.get(i), 4520), at(hosts.get(i), 4521)));
    }
    create(
        directory.resolve("node.yaml"),
        NODE.formatted(
            members,
            tokens.getProperty("VARVE_SECURITY_ADMINISTRATOR_HASHES", ""),
            tokens.getProperty("VARVE_SECURITY_GATEWAY_TOKENS", "")));
    create(
        directory.resolve("gateway.yaml"),
        GATEWAY.formatted(
            all("", hosts, 4520),
            all("https://", hosts, 4522),
            tokens.getProperty("VARVE_CLUSTER_TOKEN", "")));
  }

  private static String at(String host, int port) {
    return new HostAndPort(host, port).text();
  }

  private static String all(String scheme, List<String> hosts, int port) {
    return hosts.stream().map(host -> scheme + at(host, port)).collect(Collectors.joining(","));
  }

  private static void create(Path file, String text) throws IOException {
    if (Files.exists(file) && !Files.readString(file).equals(text)) {
      throw new IOException(
          file.getFileName()
              + " differs from what --members gives. Delete it to replace it, or leave out"
              + " --members to keep it");
    }
    Secrets.writePrivate(file, text);
  }
}
