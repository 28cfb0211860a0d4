package io.varve.cli;

import io.varve.cli.demo.DemoPorts;
import io.varve.node.config.HostAndPort;
import io.varve.testing.Ports;
import java.util.stream.Stream;

/** Ports for nodes that a command starts. */
public final class ReservedPorts {
  private ReservedPorts() {}

  /** Those of three nodes and a gateway, reserved as {@link Ports} does it. */
  public static DemoPorts forDemo() {
    return new DemoPorts(Ports.reserveRow(3 * DemoPorts.NODES + 1));
  }

  /** Waits until a node, 0 to 2, can listen at its ports again. */
  public static void awaitFree(DemoPorts ports, int node) {
    Stream.of(ports.clientAddress(node), ports.peerAddress(node), ports.adminAddress(node))
        .forEach(address -> Ports.awaitFree(HostAndPort.parse(address).port()));
  }
}
