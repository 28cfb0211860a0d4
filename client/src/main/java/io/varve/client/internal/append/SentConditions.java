package io.varve.client.internal.append;

import io.varve.client.AppendResult.ConflictingEvent;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.Filter;
import io.varve.client.InvalidArgumentException;
import io.varve.client.VarveException;
import io.varve.client.internal.read.WideFilters;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An append's conditions as the log takes them, and its answers in the terms of those asked for. A
 * scope whose filter has too many items for one is sent as several: nothing matches all of them
 * together exactly if nothing matches each. Immutable.
 */
final class SentConditions {

  private static final String CONDITIONS = "append.conditions";
  private static final Pattern CONDITION = Pattern.compile("append\\.conditions\\[(\\d+)]");
  private static final String ITEMS = ".concurrency_scope.filter.any_of";
  private static final Pattern ITEM =
      Pattern.compile("append\\.conditions\\[\\d+]" + Pattern.quote(ITEMS) + "\\[(\\d+)]");

  private final List<Condition> asked;
  private final List<Condition> sent;

  /** Of each condition that is sent, the index of the one that was asked for. */
  private final List<Integer> askedIndexes;

  private SentConditions(List<Condition> asked, List<Condition> sent, List<Integer> askedIndexes) {
    this.asked = asked;
    this.sent = sent;
    this.askedIndexes = askedIndexes;
  }

  /** In parts where they are too wide for one. */
  static SentConditions inParts(List<Condition> asked) {
    List<Condition> sent = new ArrayList<>(asked.size());
    List<Integer> indexes = new ArrayList<>(asked.size());
    for (int i = 0; i < asked.size(); i++) {
      if (asked.get(i) instanceof ConcurrencyScope scope && WideFilters.isWide(scope.filter())) {
        for (Filter part : WideFilters.parts(scope.filter())) {
          sent.add(new ConcurrencyScope(part, scope.after()));
          indexes.add(i);
        }
      } else {
        sent.add(asked.get(i));
        indexes.add(i);
      }
    }
    return new SentConditions(asked, sent, indexes);
  }

  /** As they are: a log may be configured for wider filters, and for few conditions. */
  static SentConditions whole(List<Condition> asked) {
    return new SentConditions(asked, asked, IntStream.range(0, asked.size()).boxed().toList());
  }

  /** Whether the log refuses them for being too many, though fewer were asked for. */
  boolean areTooManyParts(Throwable refused) {
    return sent.size() > asked.size()
        && refused instanceof InvalidArgumentException invalid
        && invalid.field().equals(CONDITIONS);
  }

  /** What goes over the wire. */
  List<Condition> sent() {
    return sent;
  }

  /** The failed conditions of those asked for, by their indexes there. */
  SortedMap<Integer, FailedCondition> failed(List<FailedCondition> answered) {
    SortedMap<Integer, FailedCondition> failed = new TreeMap<>();
    for (FailedCondition part : answered) {
      int index = askedIndexes.get(part.index());
      failed.merge(
          index,
          new FailedCondition(index, asked.get(index), part.foundVersion(), part.newest()),
          SentConditions::withTheNewest);
    }
    return failed;
  }

  private static FailedCondition withTheNewest(FailedCondition one, FailedCondition other) {
    Optional<ConflictingEvent> newest =
        Stream.concat(one.newest().stream(), other.newest().stream())
            .max(Comparator.comparingLong(ConflictingEvent::position));
    return new FailedCondition(one.index(), one.expected(), one.foundVersion(), newest);
  }

  /** A refusal in the terms of the conditions asked for. */
  VarveException refused(VarveException refused) {
    if (areTooManyParts(refused)) {
      return new InvalidArgumentException(
          refused.getMessage()
              + "; a filter counts once for every "
              + WideFilters.MAX_ITEMS
              + " of its items",
          CONDITIONS);
    }
    Matcher condition = CONDITION.matcher(refused.field());
    if (!condition.lookingAt() || sent.size() == asked.size()) {
      return refused;
    }
    int part = Integer.parseInt(condition.group(1));
    int index = askedIndexes.get(part);
    int itemsBefore = (part - askedIndexes.indexOf(index)) * WideFilters.MAX_ITEMS;
    String partPath = condition.group();
    String path = CONDITIONS + "[" + index + "]";
    Matcher item = ITEM.matcher(refused.field());
    if (item.lookingAt()) {
      partPath = item.group();
      path += ITEMS + "[" + (itemsBefore + Integer.parseInt(item.group(1))) + "]";
    }
    return WideFilters.renamed(refused, partPath, path);
  }
}
