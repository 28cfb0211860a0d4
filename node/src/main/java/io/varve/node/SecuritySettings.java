package io.varve.node;

import io.varve.config.ConfigSection;
import io.varve.node.security.ConfiguredTokens;
import io.varve.node.security.NodeTls;
import io.varve.node.security.Security;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Reads {@code insecure}, {@code tls} and {@code security} of a node's configuration. */
final class SecuritySettings {
  private static final List<String> FILES =
      List.of("certificateChain", "privateKey", "trustedCertificates");

  private SecuritySettings() {}

  static Security read(ConfigSection file, ConfigSection tls, ConfigSection security) {
    boolean insecure = file.flag("insecure", false);
    Optional<NodeTls> certificates = tls(tls);
    boolean secured = certificates.isPresent();
    var tokens =
        new ConfiguredTokens(
            hashes(security, "administratorHashes", ConfiguredTokens::hashes, secured),
            hashes(security, "backupHashes", ConfiguredTokens::hashes, secured),
            hashes(security, "gatewayTokens", ConfiguredTokens::hashesOf, secured),
            security.duration(
                "tokenGrace",
                ConfiguredTokens.DEFAULT_GRACE,
                Duration.ofSeconds(2),
                Duration.ofDays(1)));
    if (!secured) {
      return insecure ? Security.insecure() : Security.none();
    }
    if (insecure) {
      throw file.refused("insecure", "a node with tls always requires tokens; remove this key");
    }
    return new Security.Secured(certificates.get(), tokens);
  }

  private static List<String> hashes(
      ConfigSection security, String key, UnaryOperator<List<String>> toHashes, boolean secured) {
    List<String> given = security.texts(key, List.of());
    List<String> hashes = security.taken(key, () -> toHashes.apply(given));
    if (!hashes.isEmpty() && !secured) {
      throw security.refused(
          key,
          "tokens need tls: without it they travel in the clear, and anybody can pass for a node."
              + " Set tls (docs/installation.md#a-cluster), or remove this key");
    }
    return hashes;
  }

  private static Optional<NodeTls> tls(ConfigSection section) {
    List<String> given = FILES.stream().filter(key -> !section.text(key, "").isEmpty()).toList();
    List<String> names = section.texts("nodeNames", List.of(NodeTls.NODE_NAME));
    if (!names.stream().allMatch(name -> name.matches("[A-Za-z0-9*][A-Za-z0-9.-]*"))) {
      throw section.refused(
          "nodeNames", "must be DNS names, as they appear in certificates: " + names);
    }
    String clients = section.text("clientCertificates", "required");
    if (!List.of("required", "optional").contains(clients)) {
      throw section.refused("clientCertificates", "must be required or optional");
    }
    if (given.isEmpty()) {
      return Optional.empty();
    }
    if (!given.equals(FILES)) {
      throw section.refused(given.get(0), "tls needs all of " + FILES + ", and has only " + given);
    }
    String chain = section.text("certificateChain");
    String key = section.text("privateKey");
    String trusted = section.text("trustedCertificates");
    ReloadingTrustManager trust =
        section.taken(
            "trustedCertificates", () -> ReloadingTrustManager.of(Optional.of(Path.of(trusted))));
    return Optional.of(
        section.taken(
            "certificateChain",
            () ->
                new NodeTls(
                    new ReloadingKeyManager(Path.of(chain), Path.of(key)),
                    trust,
                    names,
                    clients.equals("required"))));
  }
}
