package io.varve.node.restore;

import io.varve.node.membership.Members;
import io.varve.node.raft.RaftMember;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds appends back while a restored log is on too few disks: an acknowledgement means a majority
 * of the members, and at first one of them has the log. Thread-safe.
 */
public final class RestoreWait {

  private static final Logger LOG = LoggerFactory.getLogger(RestoreWait.class);

  private final LogReader reader;
  private final Members members;
  private final Supplier<Optional<RaftMember>> raft;

  /** Once there is nothing to wait for, there never will be: a further restore is another log. */
  private volatile boolean over;

  public RestoreWait(LogReader reader, Members members, Supplier<Optional<RaftMember>> raft) {
    this.reader = reader;
    this.members = members;
    this.raft = raft;
  }

  /** What a restored log waits for, for people; empty = nothing. Never blocks. */
  public Optional<String> why() {
    if (isOver()) {
      return Optional.empty();
    }
    String voting =
        raft.get()
            .filter(RaftMember::leads)
            .map(leader -> ": %d of %d do".formatted(voting(leader), members.voters()))
            .orElse("");
    return Optional.of(
        "the log was restored, and takes no appends until a majority of the members votes"
            + voting);
  }

  private static int voting(RaftMember leader) {
    return leader.configuration().voters().size();
  }

  private boolean isOver() {
    if (over) {
      return true;
    }
    try {
      if (reader.logIdentity().isEmpty()) {
        return true; // No log, nothing to hold back; it may come.
      }
      over = !RestoreLog.isIncomplete(reader);
      return over;
    } catch (LogClosedException | StoreException e) {
      return false;
    }
  }

  /** Looks whether a majority votes, and notes it in the log if this node leads. */
  public void look() {
    if (isOver()) {
      return;
    }
    raft.get()
        .filter(RaftMember::leads)
        .filter(leader -> voting(leader) > members.voters() / 2)
        .ifPresent(
            leader -> {
              LOG.info("a majority of the members has the restored log: it takes appends");
              var unused =
                  leader.replicate(RestoreLog.completed(reader, leader.now()).toByteString());
            });
  }
}
