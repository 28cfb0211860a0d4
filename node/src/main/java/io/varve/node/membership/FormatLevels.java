package io.varve.node.membership;

import io.grpc.Status;
import io.varve.node.config.ClusterConfig;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.ProbeResponse;

/**
 * The highest format level that a node supports. Early releases report none and support the first.
 */
public final class FormatLevels {

  private FormatLevels() {}

  /** This node's highest level. */
  public static int known(ClusterConfig config) {
    return config.tuning().store().formatLevel();
  }

  /** A peer's highest level. */
  public static int known(ProbeResponse peer) {
    return Math.max(Capability.FIRST_LEVEL, peer.getFormatLevel());
  }

  /** Refuses a node that could not read the log. */
  public static void requireKnown(JoinRequest asking, int active) {
    int known = Math.max(Capability.FIRST_LEVEL, asking.getFormatLevel());
    if (known < active) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              asking.getNodeId()
                  + " runs a release that supports format level "
                  + known
                  + "; this log has "
                  + active
                  + ": install the release that the other members run")
          .asRuntimeException();
    }
  }
}
