package io.varve.faults.whole;

import io.varve.client.Share;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The model of one log's shares: the records that gave and withdrew them. */
final class ExpectedShares {
  /**
   * @param previous the record of the same holder and prefix that this one replaced
   */
  record Change(long position, Instant recorded, Share share, Optional<Change> previous) {
    boolean isOrPrecedes(Change other) {
      return equals(other) || other.previous.filter(this::isOrPrecedes).isPresent();
    }
  }

  final List<Change> changes = new ArrayList<>();
  final Set<Change> erased = new HashSet<>();

  void copyFrom(ExpectedShares other) {
    changes.addAll(other.changes);
    erased.addAll(other.erased);
  }

  Change add(long position, Instant recorded, Share share) {
    Optional<Change> previous =
        changes.stream()
            .filter(one ->
                one.share.holder().equals(share.holder())
                    && one.share.prefix().equals(share.prefix()))
            .reduce((older, newer) -> newer);
    Change change = new Change(position, recorded, share, previous);
    changes.add(change);
    return change;
  }

  List<Change> current() {
    return changes.stream()
        .filter(one -> one.share.access().mayRead() && !erased.contains(one))
        .filter(one -> changes.stream().filter(one::isOrPrecedes).count() == 1)
        .toList();
  }

  /** Erases the selected records and their predecessors, and returns the newly erased ones. */
  List<Change> erase(Predicate<Change> selected) {
    List<Change> covered =
        changes.stream()
            .filter(one ->
                !erased.contains(one)
                    && changes.stream().filter(selected).anyMatch(one::isOrPrecedes))
            .toList();
    erased.addAll(covered);
    return covered;
  }

  /** Whether a change gives less than a share has had since their last common record. */
  boolean reduces(Change later, Change record) {
    return !erased.contains(record)
        && later.share.access().compareTo(record.share.access()) < 0
        && (record.isOrPrecedes(later)
            || record.previous.filter(older -> reduces(later, older)).isPresent());
  }
}
