package io.varve.cli;

import io.varve.cli.demo.DemoPorts;
import io.varve.testing.Ports;

/** Ports for nodes that a command starts. */
public final class ReservedPorts {
  private ReservedPorts() {}

  /** Those of three nodes and a gateway, reserved as {@link Ports} does it. */
  public static DemoPorts forDemo() {
    return new DemoPorts(Ports.reserveRange(3 * DemoPorts.NODES + 1));
  }
}
