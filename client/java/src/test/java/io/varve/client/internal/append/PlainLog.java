package io.varve.client.internal.append;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.client.AppendIdReusedException;
import io.varve.client.AppendResult;
import io.varve.client.AppendResult.ConflictingEvent;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.Bytes;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.InvalidArgumentException;
import io.varve.client.OutOfRangeException;
import io.varve.client.ReadOptions;
import io.varve.client.ScopeTooWideException;
import io.varve.client.VarveException;
import io.varve.client.internal.read.CollectedRead;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.Append;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A model log: a list that is scanned backward. Like a node, it rejects filters of more than 16
 * items, too many conditions, and scopes that take too many steps.
 */
final class PlainLog {

  final List<Event> events = new ArrayList<>();

  int maxConditions = 64;

  /** The maximum number of events scanned for one append. */
  long maxSteps = Long.MAX_VALUE;

  private final Map<UUID, Committed> committed = new HashMap<>();
  private final Map<String, Long> versions = new HashMap<>();

  private record Committed(List<io.varve.proto.v1.NewEvent> events, AppendResult.Appended answer) {}

  void add(String source, String type, List<String> tags) {
    long version = versions.merge(source, 1L, Long::sum);
    events.add(
        new Event(
            events.size() + 1L,
            source,
            version,
            type,
            "",
            "",
            "",
            tags,
            "",
            false,
            Bytes.empty(),
            "",
            Bytes.empty(),
            Optional.empty(),
            Instant.EPOCH,
            "",
            "",
            "",
            0));
  }

  void clear() {
    events.clear();
    versions.clear();
  }

  long head() {
    return events.size();
  }

  // ---- matching ----

  static boolean matches(Filter filter, Event event) {
    for (FilterItem item : filter.anyOf()) {
      if (matches(item, event)) {
        return true;
      }
    }
    return false;
  }

  private static boolean matches(FilterItem item, Event event) {
    return (item.source().isEmpty() || item.source().equals(event.source()))
        && (item.types().isEmpty() || item.types().contains(event.type()))
        && event.tags().containsAll(item.tags());
  }

  // ---- reading ----

  /** Reads a page as of {@code head}. */
  EventsPage read(ReadOptions options, long head) {
    List<Event> found = new ArrayList<>(events.subList(0, (int) head));
    if (options.backward()) {
      Collections.reverse(found);
    }
    long from = options.fromPosition().orElse(options.backward() ? Long.MAX_VALUE : 0);
    found.removeIf(event ->
        (options.backward() ? event.position() > from : event.position() < from)
            || !matches(options.filter().orElseThrow(), event));
    return CollectedRead.page(options, found.stream().limit(options.limit()).toList(), head);
  }

  /** Like {@link #read}, but rejects wide filters as a node does. */
  EventsPage readNarrow(ReadOptions options, long head) {
    requireNarrow(options.filter().orElseThrow(), "filter");
    return read(options, head);
  }

  private static void requireNarrow(Filter filter, String path) {
    if (filter.anyOf().size() > 16) {
      throw new InvalidArgumentException(path + ".any_of: too many", path + ".any_of");
    }
  }

  // ---- appending ----

  /** Evaluates the conditions without any limit. */
  AppendResult decide(List<Condition> conditions) {
    List<FailedCondition> failed = new ArrayList<>();
    for (int i = 0; i < conditions.size(); i++) {
      int index = i;
      if (conditions.get(i) instanceof ConcurrencyScope scope) {
        newest(scope)
            .ifPresent(
                event -> failed.add(new FailedCondition(index, scope, 0, Optional.of(event))));
      } else {
        ExpectedVersion expected = (ExpectedVersion) conditions.get(i);
        List<Event> ofSource =
            events.stream().filter(event -> event.source().equals(expected.source())).toList();
        if (((ExpectedVersion.Exactly) expected.expected()).version() != ofSource.size()) {
          failed.add(
              new FailedCondition(
                  i,
                  expected,
                  ofSource.size(),
                  ofSource.isEmpty()
                      ? Optional.empty()
                      : Optional.of(describe(ofSource.get(ofSource.size() - 1)))));
        }
      }
    }
    return failed.isEmpty() ? appended(0, 0, false) : new AppendResult.Conflict(failed);
  }

  private Optional<ConflictingEvent> newest(ConcurrencyScope scope) {
    for (int i = events.size() - 1; i >= scope.after(); i--) {
      if (matches(scope.filter(), events.get(i))) {
        return Optional.of(describe(events.get(i)));
      }
    }
    return Optional.empty();
  }

  private static ConflictingEvent describe(Event event) {
    return new ConflictingEvent(event.position(), event.source(), event.type());
  }

  private long steps(ConcurrencyScope scope) {
    return events.size() - newest(scope).map(ConflictingEvent::position).orElse(scope.after());
  }

  /** Answers an append as a node does. */
  AppendOp append(AppendOp op) {
    try {
      Append append = Append.parseFrom(op.body);
      Optional<Committed> before =
          Optional.ofNullable(op.appendId).map(id -> committed.get(id.id()));
      if (before.isPresent()) {
        if (!before.get().events().equals(append.getEventsList())) {
          throw new AppendIdReusedException("other events");
        }
        op.complete(before.get().answer());
        return op;
      }
      op.complete(decideNarrow(append, op));
    } catch (VarveException refused) {
      op.completeExceptionally(refused);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
    return op;
  }

  private AppendResult decideNarrow(Append append, AppendOp op) {
    List<Condition> conditions = new ArrayList<>();
    append.getConditionsList().forEach(condition -> conditions.add(Convert.condition(condition)));
    if (conditions.size() > maxConditions) {
      throw new InvalidArgumentException(
          "append.conditions: "
              + conditions.size()
              + " conditions, at most "
              + maxConditions
              + " are allowed",
          "append.conditions");
    }
    long steps = 0;
    for (int i = 0; i < conditions.size(); i++) {
      String path = "append.conditions[" + i + "].concurrency_scope";
      if (conditions.get(i) instanceof ConcurrencyScope scope) {
        requireNarrow(scope.filter(), path + ".filter");
        if (scope.after() > head()) {
          throw new OutOfRangeException("another history", path + ".after");
        }
        steps += steps(scope);
        if (steps > maxSteps) {
          throw new ScopeTooWideException("too many steps", path);
        }
      }
    }
    AppendResult result = decide(conditions);
    if (result instanceof AppendResult.Conflict || append.getEventsCount() == 0) {
      return result;
    }
    long first = head() + 1;
    append
        .getEventsList()
        .forEach(event -> add(event.getSource(), event.getType(), event.getTagsList()));
    AppendResult.Appended appended = appended(first, head(), false);
    if (op.appendId != null) {
      committed.put(
          op.appendId.id(), new Committed(append.getEventsList(), appended(first, head(), true)));
    }
    return appended;
  }

  private static AppendResult.Appended appended(long first, long last, boolean replayed) {
    return new AppendResult.Appended(
        first, last, Map.of(), Instant.EPOCH, replayed, List.of(), false, false, false);
  }
}
