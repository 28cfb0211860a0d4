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
 * Maps an append's conditions to those sent, and responses back to the caller's conditions. A scope
 * with too many filter items is split into several, which is equivalent: the scope holds exactly if
 * each part holds. Immutable.
 */
final class SentConditions {

  private static final String CONDITIONS = "append.conditions";
  private static final Pattern CONDITION = Pattern.compile("append\\.conditions\\[(\\d+)]");
  private static final String ITEMS = ".concurrency_scope.filter.any_of";
  private static final Pattern ITEM =
      Pattern.compile("append\\.conditions\\[\\d+]" + Pattern.quote(ITEMS) + "\\[(\\d+)]");

  private final List<Condition> asked;
  private final List<Condition> sent;

  /** For each sent condition, the index of the caller's condition. */
  private final List<Integer> askedIndexes;

  private SentConditions(List<Condition> asked, List<Condition> sent, List<Integer> askedIndexes) {
    this.asked = asked;
    this.sent = sent;
    this.askedIndexes = askedIndexes;
  }

  /** Splits the scopes that have too many filter items. */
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

  /** Leaves conditions unsplit, for a log configured with wider filters and fewer conditions. */
  static SentConditions whole(List<Condition> asked) {
    return new SentConditions(asked, asked, IntStream.range(0, asked.size()).boxed().toList());
  }

  /** Whether the log rejected the number of conditions after splitting had increased it. */
  boolean areTooManyParts(Throwable refused) {
    return sent.size() > asked.size()
        && refused instanceof InvalidArgumentException invalid
        && invalid.field().equals(CONDITIONS);
  }

  List<Condition> sent() {
    return sent;
  }

  /** Maps failed conditions back to the caller's conditions and indexes. */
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

  /** Rewrites an error to refer to the caller's conditions. */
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
    if (!condition.lookingAt()) {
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
