package io.varve.node.raft;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.varve.node.scheduling.Time;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.util.TimeDuration;

/**
 * Lengthens Ratis's election timeouts, which are otherwise fixed.
 *
 * <ul>
 *   <li>They double with each term that ends without a leader. A vote takes two fsyncs, which on
 *       slow disks outlast the configured timeout in every term.
 *   <li>A member that is slower than another, or has just resigned as leader, waits until the
 *       others have had their turn.
 * </ul>
 *
 * <p>Ratis draws an election's timeout from the two getters in milliseconds. The other getters stay
 * as configured: they decide for how long a follower defends its leader. Thread-safe.
 */
final class ElectionTimeouts implements DivisionProperties {
  /** Backoff ends here, unless the configured timeout is longer. */
  static final int MAX_MILLIS = 30_000;

  private final DivisionProperties configured;
  private final DivisionInfo member;
  private final Time time;
  private volatile long deferredUntilNanos;
  private volatile boolean slow;

  /** Ratis reads the minimum and then the maximum, and its timer dies if they cross. */
  private final ThreadLocal<Integer> lastMin = ThreadLocal.withInitial(() -> 0);

  /** The newest term whose leader is known, or else the first term seen; −1 before that. */
  private volatile long leaderTerm = -1;

  ElectionTimeouts(DivisionProperties configured, DivisionInfo member, Time time) {
    this.configured = configured;
    this.member = member;
    this.time = time;
    this.deferredUntilNanos = time.nanoTime();
  }

  void setSlow(boolean slow) {
    this.slow = slow;
  }

  void deferNextElection() {
    deferredUntilNanos = time.nanoTime() + MILLISECONDS.toNanos(deferralMillis());
  }

  /** Whether this member leaves elections to others if it can. */
  boolean defers() {
    return slow || time.nanoTime() - deferredUntilNanos < 0;
  }

  /** Ratis's timer may take two maximum timeouts to notice a silent leader. */
  private long deferralMillis() {
    return 3L * configured.maxRpcTimeoutMs();
  }

  /** Notes the current leader, and returns the number of terms since the last known one's. */
  long termsWithoutLeader() {
    long term = member.getCurrentTerm();
    if (leaderTerm < 0 || member.getLeaderId() != null) {
      leaderTerm = term;
    }
    return term - leaderTerm;
  }

  @Override
  public int minRpcTimeoutMs() {
    int min = adjust(configured.minRpcTimeoutMs());
    lastMin.set(min);
    return min;
  }

  @Override
  public int maxRpcTimeoutMs() {
    return Math.max(lastMin.get(), adjust(configured.maxRpcTimeoutMs()));
  }

  private int adjust(int millis) {
    long failedTerms = termsWithoutLeader() - 1;
    if (member.isLeader()) {
      return millis;
    }
    double maxFactor = (double) MAX_MILLIS / configured.maxRpcTimeoutMs();
    double factor = Math.max(1, Math.min(Math.pow(2, (double) failedTerms), maxFactor));
    return (int) (millis * factor + (defers() ? deferralMillis() : 0));
  }

  @Override
  public TimeDuration minRpcTimeout() {
    return configured.minRpcTimeout();
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    return configured.maxRpcTimeout();
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return configured.rpcSleepTime();
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return configured.rpcSlownessTimeout();
  }
}
