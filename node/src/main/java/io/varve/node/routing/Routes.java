package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.varve.node.pipeline.PendingAppend;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Finds the way to the leader: this node's own pipeline, or a stream to another node. Thread-safe.
 */
final class Routes {

  /** Whoever hands appends over. */
  interface Results {
    /** An attempt is over. Called on whatever thread learnt it. */
    void resultCame(Slot slot, AppendResult result);

    /** Slots were given what the log has decided. */
    void decisionsCame();
  }

  private final String nodeId;
  private final Leadership leadership;
  private final Consumer<PendingAppend> pipeline;
  private final ForwardChannels channels;
  private final Supplier<ByteString> logIdentity;
  private final Answers answers;
  private final RoutingClock clock;

  Routes(
      String nodeId,
      Leadership leadership,
      Consumer<PendingAppend> pipeline,
      ForwardChannels channels,
      Supplier<ByteString> logIdentity,
      Answers answers,
      RoutingClock clock) {
    this.nodeId = nodeId;
    this.leadership = leadership;
    this.pipeline = pipeline;
    this.channels = channels;
    this.logIdentity = logIdentity;
    this.answers = answers;
    this.clock = clock;
  }

  /**
   * A way to the leader, if one is known.
   *
   * @param forwarded whether another node forwards the appends; then they go no further
   * @param window how many of them may be unanswered at a time, at most
   */
  Optional<Route> open(Results results, boolean forwarded, int window) {
    if (leadership.isHere()) {
      return Optional.of(new LocalRoute(leadership, pipeline, answers, results));
    }
    if (forwarded) {
      return Optional.empty();
    }
    return leadership
        .leader()
        .filter(leader -> !leader.id().equals(nodeId))
        .map(
            leader ->
                ForwardStream.open(
                    leader,
                    channels.to(leader.address()),
                    new ForwardStream.Context(
                        nodeId, leadership, logIdentity, answers, clock, results),
                    window));
  }
}
