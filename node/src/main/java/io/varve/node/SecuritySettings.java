package io.varve.node;

import io.varve.config.ConfigSection;
import io.varve.node.security.NodeTls;
import io.varve.node.security.Security;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reads the sections {@code tls} and {@code security} of a node's configuration. */
final class SecuritySettings {
  private static final List<String> FILES =
      List.of("certificateChain", "privateKey", "trustedCertificates");

  private SecuritySettings() {}

  static Security read(ConfigSection tls, ConfigSection security) {
    Optional<NodeTls> certificates = tls(tls);
    List<String> hashes = security.texts("administratorHashes", List.of());
    List<String> given = security.texts("backupHashes", List.of());
    List<String> backups = security.taken("backupHashes", () -> Security.hashes(given));
    Duration grace =
        security.duration(
            "tokenGrace", Security.none().tokenGrace(), Duration.ofSeconds(2), Duration.ofDays(1));
    return security.taken(
        "administratorHashes", () -> new Security(certificates, hashes, backups, grace));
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
