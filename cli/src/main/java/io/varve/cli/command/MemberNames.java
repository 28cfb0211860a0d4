package io.varve.cli.command;

import io.varve.client.ClusterDescription;
import io.varve.config.HostAndPort;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * Checks that the members' advertised host names resolve on this machine. Behind a tunnel such as
 * {@code kubectl port-forward} they do not, and waiting for them is pointless.
 */
public final class MemberNames {
  public static final String ADVICE =
      "run the command in the nodes' network, as with 'kubectl exec POD -- varve …'";

  private MemberNames() {}

  /** Returns an explanation if no member's name resolves. */
  public static Optional<String> unknown(ClusterDescription cluster) {
    List<String> hosts =
        cluster.members().stream()
            .filter(member -> !cluster.standbys().contains(member.id()))
            .map(ClusterDescription.Member::clientAddress)
            .filter(address -> !address.isEmpty())
            .map(address -> HostAndPort.parse(address).host())
            .toList();
    if (hosts.isEmpty()) {
      return Optional.of("the node advertises no address");
    }
    return hosts.stream().anyMatch(MemberNames::resolves)
        ? Optional.empty()
        : Optional.of(
            "the members' names, such as " + hosts.get(0) + ", do not resolve on this machine");
  }

  /** Throws a {@link CommandException} that also suggests {@code otherwise} if none resolves. */
  static void require(ClusterDescription cluster, String otherwise) {
    Optional<String> why = unknown(cluster);
    if (why.isPresent()) {
      throw new CommandException(
          ExitCode.UNAVAILABLE,
          "UNAVAILABLE",
          why.get() + ": " + ADVICE + (otherwise.isEmpty() ? "" : ", or " + otherwise),
          "");
    }
  }

  private static boolean resolves(String host) {
    return !new InetSocketAddress(host, 0).isUnresolved();
  }
}
