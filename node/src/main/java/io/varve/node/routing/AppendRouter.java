package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.varve.metrics.Metrics;
import io.varve.node.membership.ChannelPool;
import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PendingAppend;
import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Opens append sessions and owns their shared resources. Thread-safe. */
public final class AppendRouter implements AutoCloseable {

  private static final Duration LEADERSHIP_CHECK = Duration.ofMillis(250);

  private final String nodeId;
  private final Leadership leadership;
  private final ChannelPool channels;
  private final AppendBudget budget;
  private final DelayedExecutor timer;
  private final AppendSession.Shared shared;
  private final Set<AppendSession> sessions = ConcurrentHashMap.newKeySet();
  private volatile boolean stopping;

  /**
   * Creates a router.
   *
   * @param nodeId this node's id
   * @param replicator identifies the leader
   * @param pipeline receives appends while this node leads
   * @param clientAddresses maps a known member's id to its client address
   * @param logIdentity the log identity, empty before founding
   * @param connect opens a channel to a client address; the router shuts it down
   */
  public AppendRouter(
      String nodeId,
      Replicator replicator,
      Consumer<PendingAppend> pipeline,
      Function<String, Optional<String>> clientAddresses,
      Supplier<ByteString> logIdentity,
      Function<String, ManagedChannel> connect,
      RoutingOptions options,
      Time time,
      DelayedExecutor timer) {
    this.nodeId = nodeId;
    this.leadership = new Leadership(replicator, clientAddresses);
    this.channels = new ChannelPool(connect);
    this.budget = new AppendBudget(options.maxHeldAppends(), options.maxHeldBytes());
    this.timer = timer;
    AppendResponses answers = new AppendResponses(nodeId, logIdentity);
    ForwardWindow outstanding = new ForwardWindow(options.maxHeldBytes() / 8);
    RouteFactory routes =
        new RouteFactory(
            nodeId, leadership, pipeline, channels, outstanding, logIdentity, answers, time);
    this.shared = new AppendSession.Shared(routes, budget, answers, time, timer, options.tick());
    watchLeadership(false);
  }

  /** Sessions on the leader do not tick, and the pipeline's thread may be stuck on the disk. */
  private void watchLeadership(boolean led) {
    timer.after(
        LEADERSHIP_CHECK,
        () -> {
          boolean leads = leadership.isHere();
          if (led && !leads) {
            sessions.forEach(AppendSession::leadershipLost);
          }
          watchLeadership(leads);
        });
  }

  /**
   * Opens a session.
   *
   * @param sink receives the responses
   * @param forwarded whether the caller is a forwarding node; its appends are not forwarded again
   * @param window the maximum number of unanswered appends
   */
  public AppendSession open(AppendSession.Sink sink, boolean forwarded, int window) {
    AppendSession session = new AppendSession(shared, sink, forwarded, window, sessions::remove);
    sessions.add(session);
    if (stopping) {
      session.finish();
    }
    return session;
  }

  /** Ends each session after its outstanding responses. Later sessions accept no appends. */
  public void stop() {
    stopping = true;
    sessions.forEach(AppendSession::finish);
  }

  /** The leader, if its id and address are known. */
  public Optional<Leader> leader() {
    return leadership.leader();
  }

  /** The connection over which this node forwards to another one. */
  public ManagedChannel channelTo(Leader leader) {
    return channels.to(leader.address());
  }

  /** Registers the metrics of pending appends. Call once. */
  public void measure(Metrics metrics) {
    metrics.gauge(
        "varve_append_held_appends",
        "Pending appends of this node's clients, including forwarded ones.",
        budget::held);
    metrics.gauge(
        "varve_append_held_bytes", "Bytes of the appends that wait for an answer.", budget::bytes);
    metrics.gauge("varve_append_streams_open", "Open append streams and calls.", sessions::size);
  }

  /** How many unanswered appends this node holds. */
  public int held() {
    return budget.held();
  }

  /** Closes the connections to other nodes. Close the pipeline first. */
  @Override
  public void close() {
    channels.close();
  }

  public String nodeId() {
    return nodeId;
  }
}
