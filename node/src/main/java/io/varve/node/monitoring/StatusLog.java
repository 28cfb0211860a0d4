package io.varve.node.monitoring;

import io.varve.node.cluster.RaftStatus;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs changes of the leader, of readiness, and of the reachability of members.
 *
 * <p>A change is logged only when two consecutive polls agree, which hides transient states during
 * an election.
 */
public final class StatusLog implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(StatusLog.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The minimum interval between logged not-ready reasons. It also delays the first, so that a
   * normal start-up logs none.
   */
  static final Duration REASONS_APART = Duration.ofSeconds(5);

  /** Limits the reasons logged until the node is ready again, as some alternate indefinitely. */
  static final int MAX_REASONS = 32;

  /** A member is reported after being unresponsive for this long; before, it may just be busy. */
  static final Duration ABSENT_AFTER = Duration.ofSeconds(5);

  private final String nodeId;
  private final Supplier<Optional<String>> notReady;
  private final Time time;
  private final Job job = new Job("status-log", Time.SYSTEM);
  private volatile Supplier<Optional<RaftStatus>> standing = Optional::empty;
  private volatile Supplier<Map<String, String>> absent = Map::of;

  // Confined to the polling thread.
  private Optional<RaftStatus> seenStanding = Optional.empty();
  private Optional<RaftStatus> loggedStanding = Optional.empty();
  private boolean seenReady;
  private boolean loggedReady;
  private boolean everReady;
  private final Set<String> loggedReasons = new HashSet<>();
  private long loggedReasonNanos;
  private final Map<String, Long> absentSinceNanos = new HashMap<>();
  private final Set<String> loggedAbsent = new HashSet<>();

  StatusLog(String nodeId, Supplier<Optional<String>> notReady, Time time) {
    this.nodeId = nodeId;
    this.notReady = notReady;
    this.time = time;
    this.loggedReasonNanos = time.nanoTime();
  }

  /**
   * Starts polling.
   *
   * @param notReady why the node is not ready; empty = ready. Must not block
   */
  public static StatusLog start(String nodeId, Supplier<Optional<String>> notReady) {
    StatusLog log = new StatusLog(nodeId, notReady, Time.SYSTEM);
    log.job.every(POLL_INTERVAL, log::look);
    return log;
  }

  /**
   * Starts logging the cluster's state too. Neither supplier may block.
   *
   * @param ownStanding this node's role, leader and term; empty = none yet
   * @param absentMembers a message for each unresponsive member, by id
   */
  public void follow(
      Supplier<Optional<RaftStatus>> ownStanding, Supplier<Map<String, String>> absentMembers) {
    standing = ownStanding;
    absent = absentMembers;
  }

  /** Polls once. */
  void look() {
    try {
      lookAtStanding(standing.get());
      lookAtReadiness(notReady.get());
      lookAtMembers(absent.get());
    } catch (RuntimeException e) {
      // A component is closing.
      LOG.debug("Cannot poll the status of {}", nodeId, e);
    }
  }

  /** Logs role and leader changes. A missing leader is logged as a readiness change instead. */
  private void lookAtStanding(Optional<RaftStatus> now) {
    boolean settled = now.equals(seenStanding) && !now.equals(loggedStanding);
    seenStanding = now;
    if (settled && now.filter(this::isWorthLogging).isPresent()) {
      loggedStanding = now;
      RaftStatus standing = now.get();
      String leader = standing.leader().orElse(nodeId);
      LOG.atInfo()
          .addKeyValue("node", nodeId)
          .addKeyValue("leader", leader)
          .addKeyValue("term", standing.term())
          .log("{} {} in term {}", nodeId, does(standing.role(), leader), standing.term());
    }
  }

  /** Filters out a leader that has just stepped down and still names itself as the leader. */
  private boolean isWorthLogging(RaftStatus standing) {
    return standing.role() == MemberRole.MEMBER_ROLE_LEADER
        || standing.leader().filter(leader -> !leader.equals(nodeId)).isPresent();
  }

  private static String does(MemberRole role, String leader) {
    return switch (role) {
      case MEMBER_ROLE_LEADER -> "leads";
      case MEMBER_ROLE_LISTENER -> "listens to " + leader + ", without a vote,";
      default -> "follows " + leader;
    };
  }

  private void lookAtReadiness(Optional<String> reason) {
    boolean ready = reason.isEmpty();
    boolean settled = ready == seenReady;
    seenReady = ready;
    if (!settled) {
      return;
    }
    long now = time.nanoTime();
    if (ready && !loggedReady) {
      LOG.atInfo().addKeyValue("node", nodeId).log("{} is ready", nodeId);
      loggedReady = true;
      everReady = true;
      loggedReasons.clear();
    } else if (!ready && (loggedReady || isAnother(reason.get(), now))) {
      // Not being ready is normal during start-up.
      LOG.atLevel(everReady ? Level.WARN : Level.INFO)
          .addKeyValue("node", nodeId)
          .addKeyValue("reason", reason.get())
          .log("{} is not ready: {}", nodeId, reason.get());
      loggedReady = false;
      loggedReasons.add(reason.get());
      loggedReasonNanos = now;
    }
  }

  private boolean isAnother(String reason, long now) {
    return now - loggedReasonNanos >= REASONS_APART.toNanos()
        && loggedReasons.size() < MAX_REASONS
        && !loggedReasons.contains(reason);
  }

  /** Warns of unresponsive members only while ready; otherwise the not-ready reason names them. */
  private void lookAtMembers(Map<String, String> missing) {
    long now = time.nanoTime();
    absentSinceNanos.keySet().retainAll(missing.keySet());
    missing.forEach((id, why) -> {
      long since = absentSinceNanos.computeIfAbsent(id, any -> now);
      if (loggedReady && now - since >= ABSENT_AFTER.toNanos() && loggedAbsent.add(id)) {
        LOG.atWarn().addKeyValue("node", nodeId).addKeyValue("member", id).log(why);
      }
    });
    for (String id : List.copyOf(loggedAbsent)) {
      if (!missing.containsKey(id)) {
        loggedAbsent.remove(id);
        LOG.atInfo()
            .addKeyValue("node", nodeId)
            .addKeyValue("member", id)
            .log("{} answers again", id);
      }
    }
  }

  /** Stops polling, so that the expected changes during shutdown are not logged. */
  @Override
  public void close() {
    job.stop();
  }
}
