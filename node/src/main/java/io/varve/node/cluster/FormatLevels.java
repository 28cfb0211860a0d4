package io.varve.node.cluster;

import io.grpc.Status;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.statemachine.FormatLevel;

/** Which {@link FormatLevel} nodes know: those of the first releases tell of none, and know one. */
final class FormatLevels {

  private FormatLevels() {}

  /** What this node knows. */
  static int known(ClusterConfig config) {
    return config.tuning().store().formatLevel();
  }

  /** What a peer knows. */
  static int known(ProbeResponse peer) {
    return Math.max(FormatLevel.FIRST.number(), peer.getFormatLevel());
  }

  /** Refuses a node that could not read the log. */
  static void requireKnown(JoinRequest asking, int active) {
    int known = Math.max(FormatLevel.FIRST.number(), asking.getFormatLevel());
    if (known < active) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              asking.getNodeId()
                  + " runs a release that knows format level "
                  + known
                  + "; this log has "
                  + active
                  + ": install the release that the other members run")
          .asRuntimeException();
    }
  }
}
