package io.varve.faults.whole;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.Origin;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The model of one log: its acknowledged events, and which are erased or expired. */
final class ExpectedLog {
  /**
   * An acknowledged event. Its id is a unique marker, which its payload repeats. A command cannot
   * set an id, so its events have only the payload.
   *
   * @param request the append that it came with
   */
  record Written(long position, Instant recorded, NewEvent event, AppendRequest request) {
    String marker() {
      return marker(event.id(), event.data());
    }

    static String marker(String id, Bytes data) {
      return id.isEmpty() ? data.toUtf8().replace("\"", "") : id;
    }

    String name() {
      return ExpectedIndex.nameIn(marker());
    }

    boolean hasSameKeyAs(Written other) {
      return !event.key().isEmpty()
          && event.key().equals(other.event.key())
          && event.source().equals(other.event.source());
    }

    /** Its number in its device's buffer; 0 if it is not from that buffer. */
    long sequenceIn(String buffer) {
      return request.identity() instanceof Origin origin && origin.bufferId().equals(buffer)
          ? origin.firstSequence() + request.events().indexOf(event)
          : 0;
    }
  }

  final String name;
  final List<Written> written = new ArrayList<>();
  final Set<Written> erased = new HashSet<>();
  final Set<Written> redacted = new HashSet<>();
  final Set<Written> expired = new HashSet<>();

  final ExpectedTimers timers = new ExpectedTimers();
  final ExpectedShares shares = new ExpectedShares();
  final Map<String, ExpectedIndex> indexes = new TreeMap<>();

  /** Appends of which a restore has cut retained events. */
  final List<AppendRequest> cut = new ArrayList<>();

  /** Up to this position a restore may have cut reactions that the group does not repeat. */
  long rewoundTo;

  /** The positions that an operator has skipped in the group. */
  final Set<Long> skipped = new HashSet<>();

  ExpectedLog(String name) {
    this.name = name;
  }

  ExpectedLog copy() {
    return copy(name);
  }

  ExpectedLog copy(String as) {
    ExpectedLog copy = new ExpectedLog(as);
    copy.written.addAll(written);
    copy.erased.addAll(erased);
    copy.redacted.addAll(redacted);
    copy.expired.addAll(expired);
    copy.skipped.addAll(skipped);
    copy.timers.copyFrom(timers);
    copy.shares.copyFrom(shares);
    copy.indexes.putAll(indexes);
    copy.rewoundTo = rewoundTo;
    return copy;
  }

  void add(AppendRequest request, AppendResult.Appended result) {
    for (int i = 0; i < request.events().size(); i++) {
      long position =
          result.originPositions().isEmpty()
              ? result.firstPosition() + i
              : result.originPositions().get(i);
      written.add(new Written(position, result.recorded(), request.events().get(i), request));
    }
  }

  boolean isLive(Written event) {
    return !erased.contains(event) && !expired.contains(event);
  }

  List<Written> live() {
    return where(this::isLive);
  }

  List<Written> where(Predicate<Written> condition) {
    return written.stream().filter(condition).toList();
  }

  boolean isSuperseded(Written event) {
    return live().stream()
        .anyMatch(other -> other.position > event.position && other.hasSameKeyAs(event));
  }

  /**
   * The selected events, expired ones too, and the older ones of each key whose newest is selected.
   */
  List<Written> erasedWith(Predicate<Written> selected) {
    List<Written> newest =
        where(event -> selected.test(event) && isLive(event) && !isSuperseded(event));
    return where(event ->
        !erased.contains(event)
            && (selected.test(event)
                || newest.stream()
                    .anyMatch(
                        other -> other.position > event.position && other.hasSameKeyAs(event))));
  }

  /** Whether an append has retained events on both sides of a position. */
  boolean splitsAppend(long position) {
    List<Written> retained =
        where(event -> !expired.contains(event) && !(event.request.identity() instanceof Origin));
    return !Collections.disjoint(
        retained.stream()
            .filter(event -> event.position <= position)
            .map(Written::request)
            .toList(),
        retained.stream()
            .filter(event -> event.position > position)
            .map(Written::request)
            .toList());
  }

  void cut(Predicate<Written> later) {
    where(later.and(this::isLive)).stream().map(Written::request).distinct().forEach(cut::add);
    if (written.removeIf(later)) {
      rewoundTo = written.isEmpty() ? 0 : written.get(written.size() - 1).position;
    }
  }
}
