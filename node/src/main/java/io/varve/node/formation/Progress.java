package io.varve.node.formation;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.Waits;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How far this node has come into its cluster, and what it waits for. Thread-safe. */
final class Progress {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);

  private final OwnNode own;
  private final Waits waits;
  private volatile @Nullable NodeIdentity identity;
  private volatile String reported = "";
  private String reportedBefore = "";

  Progress(Optional<NodeIdentity> identity, OwnNode own, Waits waits) {
    this.identity = identity.orElse(null);
    this.own = own;
    this.waits = waits;
  }

  /** Who this node is; empty = it belongs to no cluster yet. */
  Optional<NodeIdentity> identity() {
    return Optional.ofNullable(identity);
  }

  /** Makes the next identity durable, unless another thread has been faster. */
  synchronized void become(@Nullable NodeIdentity before, NodeIdentity next) {
    if (Objects.equals(identity, before)) {
      own.keep(next);
      identity = next;
      waits.wake();
    }
  }

  /** Says what this node waits for, once, though it may say two things in turn. */
  synchronized void report(String what) {
    if (!what.equals(reported) && !what.equals(reportedBefore)) {
      LOG.warn("{}", what);
    }
    if (!what.equals(reported)) {
      reportedBefore = reported;
      reported = what;
    }
  }

  /** What was reported last; empty = nothing. */
  String reported() {
    return reported;
  }
}
