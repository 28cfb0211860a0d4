package io.varve.cli.command;

import io.varve.client.ClusterDescription;
import io.varve.node.config.HostAndPort;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * Whether this machine knows the members by the names that the cluster gives them. Behind a tunnel
 * such as {@code kubectl port-forward} it does not, and waiting for them is of no use.
 */
public final class MemberNames {
  /** What to do if it does not. */
  public static final String ADVICE =
      "run the command in the nodes' network, as with 'kubectl exec POD -- varve …'";

  private MemberNames() {}

  /** Why no member can be asked at its own address; empty = the name of one resolves. */
  public static Optional<String> unknown(ClusterDescription cluster) {
    List<String> hosts =
        cluster.members().stream()
            .map(ClusterDescription.Member::clientAddress)
            .filter(address -> !address.isEmpty())
            .map(address -> HostAndPort.parse(address).host())
            .toList();
    return hosts.isEmpty() || hosts.stream().anyMatch(MemberNames::resolves)
        ? Optional.empty()
        : Optional.of(
            "the members' names, such as " + hosts.get(0) + ", do not resolve on this machine");
  }

  /**
   * Passes a cluster whose members can be asked one by one.
   *
   * @param otherwise what else the user can do; empty = nothing
   * @throws CommandException if they cannot
   */
  public static ClusterDescription require(ClusterDescription cluster, String otherwise) {
    Optional<String> why = unknown(cluster);
    if (why.isPresent()) {
      throw new CommandException(
          ExitCode.UNAVAILABLE,
          "UNAVAILABLE",
          why.get() + ": " + ADVICE + (otherwise.isEmpty() ? "" : ", or " + otherwise),
          "");
    }
    return cluster;
  }

  private static boolean resolves(String host) {
    return !new InetSocketAddress(host, 0).isUnresolved();
  }
}
