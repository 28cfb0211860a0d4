package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A node's persistent state, which survives restarts. */
final class ModelDisk {

  /**
   * A Raft configuration. During a change, it uses joint consensus of the old and new voters.
   *
   * @param oldVoters the voters before the change in progress; empty if there is none
   */
  record Configuration(List<String> voters, List<String> listeners, List<String> oldVoters) {

    boolean isStable() {
      return oldVoters.isEmpty();
    }

    /** Whether these are a majority, of the old voters too. */
    boolean isMajority(List<String> agreed) {
      return isMajority(voters, agreed) && (isStable() || isMajority(oldVoters, agreed));
    }

    /** Whether a single node is adding a second one, whose vote it does not need. */
    boolean isFirstOfTwo(String id) {
      return voters.size() == 2 && voters.contains(id) && oldVoters.equals(List.of(id));
    }

    private static boolean isMajority(List<String> voters, List<String> agreed) {
      return voters.stream().filter(agreed::contains).count() > voters.size() / 2;
    }
  }

  /**
   * An entry of the Raft log.
   *
   * @param configuration the new configuration; null if unchanged
   * @param command the state machine command; empty for none
   */
  record Entry(long index, long term, @Nullable Configuration configuration, ByteString command) {}

  /** The applied state at an index. */
  record Snapshot(long index, long term, Entry configuration, ModelState state) {}

  /** The directory of one Raft group. */
  static final class RaftLog {
    final UUID group;
    long term;
    @Nullable String votedFor;

    /** The last index that survives a power cut. */
    long synced = -1;

    @Nullable Snapshot snapshot;

    /** Why this counts as a lost disk; null if it does not. */
    @Nullable String lost;

    private final List<Entry> entries = new ArrayList<>();

    RaftLog(UUID group) {
      this.group = group;
    }

    /** The index of the first entry that is still here, or of the next one. */
    long first() {
      return snapshotIndex() + 1;
    }

    long snapshotIndex() {
      return snapshot == null ? -1 : snapshot.index;
    }

    long last() {
      return snapshotIndex() + entries.size();
    }

    long lastTerm() {
      return termAt(last());
    }

    /** The term of an entry; −1 for the one before the first, and 0 for what is not known. */
    long termAt(long index) {
      if (index >= first()) {
        return entry(index).term;
      }
      return snapshot != null && index == snapshot.index ? snapshot.term : index < 0 ? -1 : 0;
    }

    Entry entry(long index) {
      return entries.get((int) (index - first()));
    }

    List<Entry> from(long index, int max) {
      int begin = (int) (index - first());
      return List.copyOf(entries.subList(begin, Math.min(begin + max, entries.size())));
    }

    void add(Entry entry) {
      entries.add(entry);
    }

    /** Truncates the entries after an index. */
    void cutAfter(long index) {
      entries.subList((int) (index + 1 - first()), entries.size()).clear();
      synced = Math.min(synced, index);
    }

    /** Drops the entries that a snapshot covers, or all if the log does not contain its index. */
    void adopt(Snapshot newer) {
      if (newer.index <= last() && newer.index >= first()) {
        entries.subList(0, (int) (newer.index + 1 - first())).clear();
      } else {
        entries.clear();
      }
      snapshot = newer;
      synced = Math.max(synced, newer.index);
    }

    /** Returns the newest configuration entry up to an index. */
    Optional<Entry> configuration(long upTo) {
      for (long index = Math.min(upTo, last()); index >= first(); index--) {
        if (entry(index).configuration != null) {
          return Optional.of(entry(index));
        }
      }
      return Optional.ofNullable(snapshot).map(Snapshot::configuration);
    }
  }

  @Nullable NodeIdentity identity;
  @Nullable RaftLog raft;
  ModelState store = ModelState.EMPTY;

  /** The Raft log's last known synced index, stored outside the log. */
  long syncedMark = -1;

  /** Whether writes fail. */
  boolean fails;

  /** Whether a closed file of the Raft log cannot be read. */
  boolean logIsDamaged;

  RaftLog log(NodeIdentity now) {
    if (raft == null || !raft.group.equals(now.clusterId())) {
      raft = new RaftLog(now.clusterId());
      raft.lost = "there is no raft-meta";
    }
    return raft;
  }

  /** Whether the Raft log is intact. */
  boolean isWhole() {
    return raft != null && raft.lost == null && !logIsDamaged;
  }

  /** Loses everything. */
  void wipe() {
    identity = null;
    raft = null;
    store = ModelState.EMPTY;
    syncedMark = -1;
    fails = false;
    logIsDamaged = false;
  }

  /** Discards unsynced entries. */
  void cutPower() {
    if (raft != null && raft.last() > raft.synced) {
      raft.cutAfter(Math.max(raft.synced, raft.snapshotIndex()));
    }
  }
}
