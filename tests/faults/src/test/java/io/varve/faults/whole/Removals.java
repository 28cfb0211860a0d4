package io.varve.faults.whole;

import io.varve.faults.whole.ExpectedLog.Written;
import io.varve.faults.whole.ExpectedTimers.Change;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Erasures, drops and withdrawals, as a restore must repeat them. */
final class Removals {
  final Set<Written> erased = new HashSet<>();
  final Set<Written> redacted = new HashSet<>();
  final Set<Change> erasedTimers = new HashSet<>();
  final Set<ExpectedShares.Change> erasedShares = new HashSet<>();
  final Set<ExpectedShares.Change> shareChanges = new HashSet<>();
  final Set<String> dropped = new HashSet<>();

  /** Expired events that an erasure matched but could not identify, with the erasure's reason. */
  final Map<Written, String> toRepeat = new HashMap<>();

  /** When each {@code log/source} was last erased as a whole. */
  final Map<String, Instant> wholeSources = new HashMap<>();

  void moveTo(Removals other) {
    other.erased.addAll(erased);
    other.redacted.addAll(redacted);
    other.erasedTimers.addAll(erasedTimers);
    other.erasedShares.addAll(erasedShares);
    other.shareChanges.addAll(shareChanges);
    other.dropped.addAll(dropped);
    other.toRepeat.putAll(toRepeat);
    other.wholeSources.putAll(wholeSources);
    erased.clear();
    redacted.clear();
    erasedTimers.clear();
    erasedShares.clear();
    shareChanges.clear();
    dropped.clear();
    toRepeat.clear();
    wholeSources.clear();
  }
}
