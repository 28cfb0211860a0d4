package io.varve.node;

import io.varve.config.ConfigException;
import io.varve.config.HostAndPort;
import io.varve.node.config.MemberConfig;
import io.varve.node.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the ports on which a node without TLS would serve other machines. */
final class Exposure {

  private Exposure() {}

  /**
   * Returns what operators should know about an insecure node; empty for any other node.
   *
   * @throws ConfigException if the node would be exposed, and its configuration does not say so
   */
  static Optional<String> check(NodeConfig config) {
    if (config.security() instanceof Security.Secured) {
      return Optional.empty();
    }
    List<String> ports = new ArrayList<>();
    add(ports, "clients", config.listen());
    add(ports, "peers", config.cluster().listensForPeers());
    config.admin().listen().ifPresent(listen -> add(ports, "metrics", listen));
    if (ports.isEmpty()) {
      return Optional.empty();
    }
    String exposed = String.join(", ", ports);
    if (config.security() == Security.Open.INSECURE) {
      return Optional.of("insecure: it serves " + exposed + " without TLS or tokens");
    }
    throw new ConfigException(
        """
        without TLS a node serves only its own machine, but this one would serve %s. Choose one:
          - Secure it: %s
          - Keep it local: set listen, peerListen and adminListen to addresses of 127.0.0.1.
          - Set 'insecure: true', so that everyone who can connect may read, change and erase all data. \
        A running cluster without TLS upgrades this way (docs/upgrade.md#nodes).\
        """
            .formatted(exposed, howToSecure(config)));
  }

  private static void add(List<String> ports, String callers, HostAndPort listen) {
    if (!listen.isLoopback()) {
      ports.add(callers + " at " + listen.text());
    }
  }

  private static String howToSecure(NodeConfig config) {
    return config.cluster().founds()
        ? ("run 'varve certs --out secrets --members %s' once, and install the files on every node"
                + " (docs/installation.md#a-cluster; with existing data,"
                + " docs/security.md#secure-an-open-cluster).")
            .formatted(hosts(config))
        : "copy the tls and security settings of the cluster that it joins"
            + " (docs/membership.md#add-a-node).";
  }

  private static String hosts(NodeConfig config) {
    return config.members().stream()
        .map(MemberConfig::clientAddress)
        .map(address -> HostAndPort.parse(address).host())
        .distinct()
        .collect(Collectors.joining(","));
  }
}
