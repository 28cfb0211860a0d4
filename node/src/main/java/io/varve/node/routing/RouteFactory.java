package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.varve.node.membership.ChannelPool;
import io.varve.node.pipeline.PendingAppend;
import io.varve.node.scheduling.Time;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Opens routes to the leader: the local pipeline or a forwarding stream. Thread-safe. */
final class RouteFactory {

  /** Receives the results of dispatched appends. */
  interface Results {
    /** Reports an attempt's result. Called on any thread. */
    void resultCame(Slot slot, RouteResult result);

    /** Signals that decided outcomes were stored in their slots. */
    void decisionsCame();

    /** Whether to stop waiting for an expired append's outcome. Called on any thread. */
    boolean isOverdue(Slot slot, long nowNanos);
  }

  private final String nodeId;
  private final Leadership leadership;
  private final Consumer<PendingAppend> pipeline;
  private final ChannelPool channels;
  private final Supplier<ByteString> logIdentity;
  private final AppendResponses answers;
  private final Time time;
  private final ForwardWindow outstanding;

  RouteFactory(
      String nodeId,
      Leadership leadership,
      Consumer<PendingAppend> pipeline,
      ChannelPool channels,
      ForwardWindow outstanding,
      Supplier<ByteString> logIdentity,
      AppendResponses answers,
      Time time) {
    this.nodeId = nodeId;
    this.leadership = leadership;
    this.pipeline = pipeline;
    this.channels = channels;
    this.outstanding = outstanding;
    this.logIdentity = logIdentity;
    this.answers = answers;
    this.time = time;
  }

  /**
   * Opens a route if the leader is known.
   *
   * @param forwarded whether the appends were already forwarded, and so cannot be again
   * @param window the maximum number of unanswered appends
   */
  Optional<AppendRoute> open(Results results, boolean forwarded, int window) {
    if (leadership.isHere()) {
      return Optional.of(new LocalRoute(leadership, pipeline, answers, results));
    }
    if (forwarded) {
      return Optional.empty();
    }
    return leadership
        .leader()
        .filter(leader -> !leader.id().equals(nodeId))
        .map(leader ->
            ForwardStream.open(
                leader,
                channels.to(leader.address()),
                new ForwardStream.Context(
                    nodeId, leadership, logIdentity, answers, time, outstanding, results),
                window));
  }
}
