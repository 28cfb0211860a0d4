package io.varve.faults.whole;

import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The model of one log's timers: the records that set and finished them. */
final class ExpectedTimers {
  /**
   * @param event empty if the record cancels the timer, or says that it has fired
   */
  record Change(
      long position, Instant recorded, String source, String name, Optional<NewEvent> event) {
    boolean isOrPrecedes(Change other) {
      return position <= other.position && source.equals(other.source) && name.equals(other.name);
    }
  }

  final List<Change> changes = new ArrayList<>();
  final Set<Change> erased = new HashSet<>();
  final Set<Change> expired = new HashSet<>();

  void copyFrom(ExpectedTimers other) {
    changes.addAll(other.changes);
    erased.addAll(other.erased);
    expired.addAll(other.expired);
  }

  boolean isLive(Change change) {
    return !erased.contains(change) && !expired.contains(change);
  }

  /** The record from which a record's age counts; empty for a pending timer. */
  Optional<Change> endOf(Change change) {
    return change.event.isEmpty() || erased.contains(change)
        ? Optional.of(change)
        : changes.stream().filter(change::isOrPrecedes).skip(1).findFirst();
  }

  List<Change> pending() {
    return changes.stream()
        .filter(one -> one.event.isPresent() && isLive(one))
        .filter(one -> changes.stream().filter(one::isOrPrecedes).count() == 1)
        .toList();
  }

  /**
   * Erases the selected records with their timers' earlier and finishing ones, and returns those
   * that were left.
   */
  List<Change> erase(Predicate<Change> selected) {
    List<Change> newest =
        changes.stream()
            .filter(selected.and(this::isLive))
            .map(one ->
                changes.stream()
                    .filter(one::isOrPrecedes)
                    .skip(1)
                    .takeWhile(later -> later.event.isEmpty())
                    .reduce(one, (earlier, later) -> later))
            .toList();
    List<Change> covered =
        changes.stream()
            .filter(one -> isLive(one) && newest.stream().anyMatch(one::isOrPrecedes))
            .toList();
    erased.addAll(covered);
    return covered;
  }
}
