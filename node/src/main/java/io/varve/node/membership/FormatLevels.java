package io.varve.node.membership;

import io.grpc.Status;
import io.varve.node.config.ClusterConfig;
import io.varve.proto.peer.v1.JoinRequest;

/** The highest format level that a node supports. */
public final class FormatLevels {

  private FormatLevels() {}

  /** This node's highest level. */
  public static int known(ClusterConfig config) {
    return config.tuning().store().formatLevel();
  }

  /** Refuses a node that could not read the log. */
  public static void requireKnown(JoinRequest asking, int active) {
    int known = asking.getFormatLevel();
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
