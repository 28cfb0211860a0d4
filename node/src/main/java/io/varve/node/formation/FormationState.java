package io.varve.node.formation;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.Waits;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** This node's identity and formation stage, and what it is waiting for. Thread-safe. */
final class FormationState {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

  private final LocalNodeState own;
  private final Waits waits;
  private volatile @Nullable NodeIdentity identity;
  private volatile String reported = "";
  private String reportedBefore = "";

  FormationState(Optional<NodeIdentity> identity, LocalNodeState own, Waits waits) {
    this.identity = identity.orElse(null);
    this.own = own;
    this.waits = waits;
  }

  /** Empty until the node belongs to a cluster. */
  Optional<NodeIdentity> identity() {
    return Optional.ofNullable(identity);
  }

  /** Persists {@code next} if the identity still equals {@code before}. */
  synchronized void become(@Nullable NodeIdentity before, NodeIdentity next) {
    if (Objects.equals(identity, before)) {
      own.keep(next);
      identity = next;
      waits.wake();
    }
  }

  /** Records what the node is waiting for. Logs it unless it is one of the last two messages. */
  void report(String what) {
    report(Level.WARN, what);
  }

  synchronized void report(Level level, String what) {
    if (!what.equals(reported) && !what.equals(reportedBefore)) {
      LOG.atLevel(level).log("{}", what);
    }
    if (!what.equals(reported)) {
      reportedBefore = reported;
      reported = what;
    }
  }

  /** The last reported message, or the empty string. */
  String reported() {
    return reported;
  }
}
