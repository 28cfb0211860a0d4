package io.varve.node.restore;

import io.varve.node.membership.Members;
import io.varve.node.raft.RaftMember;
import io.varve.node.records.RestoreRecords;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Blocks appends until a restored log is on a majority of the members, as an acknowledgement
 * promises. Initially only one member has it. Thread-safe.
 */
public final class RestoreWait {

  private static final Logger LOG = LoggerFactory.getLogger(RestoreWait.class);

  private final LogReader reader;
  private final Members members;
  private final Supplier<Optional<RaftMember>> raft;

  /** Never reset, because another restore creates a new log. */
  private volatile boolean over;

  public RestoreWait(LogReader reader, Members members, Supplier<Optional<RaftMember>> raft) {
    this.reader = reader;
    this.members = members;
    this.raft = raft;
  }

  /** Returns a message if appends are blocked, otherwise empty. Never blocks. */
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
        "the log was restored, and accepts no appends until a majority of the members votes"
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
        return true; // There is no log yet, so the result is not cached.
      }
      over = !RestoreRecords.isIncomplete(reader);
      return over;
    } catch (LogClosedException | StoreException e) {
      return false;
    }
  }

  /** On the leader, records the restore as complete once a majority of the members are voters. */
  public void look() {
    if (isOver()) {
      return;
    }
    raft.get()
        .filter(RaftMember::leads)
        .filter(leader -> voting(leader) > members.voters() / 2)
        .ifPresent(leader -> {
          LOG.info("a majority of the members has the restored log: accepting appends");
          var _ = leader.replicate(RestoreRecords.completed(reader, leader.now()).toByteString());
        });
  }
}
