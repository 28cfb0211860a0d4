package io.varve.cli;

import io.varve.demo.DemoPorts;
import io.varve.testing.Ports;

/** Ports for nodes that a command starts. */
public final class ReservedPorts {
  private ReservedPorts() {}

  /** Reserves ports for three nodes and a gateway through {@link Ports}. */
  public static DemoPorts forDemo() {
    return new DemoPorts(Ports.reserveRange(3 * DemoPorts.NODES + 1));
  }
}
