package io.varve.node.api;

import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.Leader;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Ends consumer calls whose node no longer leads. Its coordinator would do so, but may be stuck on
 * its disk or out of reach, while the new leader holds open deliveries for only 5 s. Thread-safe.
 */
final class ConsumerWatch implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Error LEADER_CHANGED =
      Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "the leader has changed");

  private final AppendRouter router;
  private final Job job = new Job("consumer-watch", Time.SYSTEM);

  /** The id of the node that serves each call. */
  private final Map<ConsumerSink<?>, String> calls = new ConcurrentHashMap<>();

  ConsumerWatch(AppendRouter router) {
    this.router = router;
  }

  void start() {
    job.every(INTERVAL, this::check);
  }

  /**
   * Watches a call until it ends.
   *
   * @param forwardedTo empty if this node serves it
   */
  void add(ConsumerSink<?> call, Optional<Leader> forwardedTo) {
    calls.put(call, forwardedTo.map(Leader::id).orElse(router.nodeId()));
  }

  private void check() {
    calls.keySet().removeIf(ConsumerSink::isOver);
    calls.forEach((call, node) -> {
      if (isReplaced(node)) {
        call.refuse(LEADER_CHANGED);
      }
    });
  }

  /** A follower that knows no leader may only have missed its heartbeats. */
  private boolean isReplaced(String node) {
    return router
        .leader()
        .map(leader -> !leader.id().equals(node))
        .orElse(node.equals(router.nodeId()));
  }

  @Override
  public void close() {
    job.close();
  }
}
