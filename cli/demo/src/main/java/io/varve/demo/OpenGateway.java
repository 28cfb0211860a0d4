package io.varve.demo;

import io.varve.gateway.GatewayConfig;
import io.varve.gateway.http.Access;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.http.AllowedHosts;
import io.varve.sources.LogNames;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Configures a gateway for local trials, on which every client is an administrator. */
final class OpenGateway {
  /** Short, because clients are local and are asked to reconnect immediately. */
  private static final Duration DRAIN = Duration.ofSeconds(1);

  private OpenGateway() {}

  /**
   * Returns the settings, except for the listen and admin addresses.
   *
   * @param signingKeys created if missing
   * @param otherLogs the logs that it serves beside {@code default}
   */
  static GatewayConfig.Builder config(
      List<String> targets, Path signingKeys, List<String> otherLogs) {
    List<String> logs =
        otherLogs.contains(Grants.EVERYTHING)
            ? otherLogs
            : Stream.concat(Stream.of(LogNames.DEFAULT), otherLogs.stream()).toList();
    IdentityOptions identity =
        IdentityOptions.keys(signingKeys).toBuilder()
            .createSigningKeys(true)
            .selfRegistration(true)
            .administrators(Set.of(Access.EVERY_CLIENT))
            .shareable(List.of("projects/"))
            .defaultGrants(Grants.everything().in(logs))
            .build();
    return GatewayConfig.of(targets, identity).toBuilder()
        .otherLogs(otherLogs)
        .allowedOrigins(origins(AllowedHosts.LOCAL))
        .drain(DRAIN);
  }

  /** Returns the CORS origins of development servers on this machine and on the listed hosts. */
  static Set<String> origins(AllowedHosts hosts) {
    return Stream.concat(Stream.of("localhost", "127.0.0.1"), hosts.names().stream())
        .flatMap(host -> Stream.of("http://" + host + ":*", "https://" + host + ":*"))
        .collect(Collectors.toSet());
  }
}
