package io.varve.client.internal.append;

import io.varve.client.AppendIdReusedException;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.AppendResult.ConflictingEvent;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.InvalidArgumentException;
import io.varve.client.OutOfRangeException;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.ReadOptions;
import io.varve.client.ScopeTooWideException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.read.ScopeScanCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An append with concurrency scopes, including recovery when the log rejects a scope as too wide.
 *
 * <p>If a scope takes the log too many steps to check, the client scans it with reads. If nothing
 * matches up to some head, the append is resent with that head as the scope's position: the
 * condition is equivalent, and the log checks only newer events. A match makes the conflict
 * permanent, and it only remains to find out which other conditions fail.
 *
 * <p>Steps run sequentially, each on the thread that completed the previous one.
 */
public final class CheckedAppend extends CompletableFuture<AppendResult> {

  /** More scans would not help: events appended between scans are not what makes a scope wide. */
  private static final int MAX_CHECKS = 3;

  private final AppendRequest request;
  private final long deadlineNanos;
  private final Function<AppendOp, AppendOp> append;
  private final Function<ReadOptions, CompletableFuture<EventsPage>> read;
  private final ScopeScanCache before;

  /** The position up to which each scope was scanned, by condition index. */
  private final Map<Integer, Long> lookedUpTo = new HashMap<>();

  /** The newest match that each scan found, by condition index. */
  private final Map<Integer, ConflictingEvent> found = new TreeMap<>();

  private int looks;
  private volatile AppendOp lastSent;
  private volatile @Nullable CompletableFuture<EventsPage> lastRead;

  /**
   * Starts the append.
   *
   * @param append sends one append
   * @param read reads a page
   * @param before the ranges that earlier appends have scanned
   */
  public CheckedAppend(
      AppendRequest request,
      long deadlineNanos,
      Function<AppendOp, AppendOp> append,
      Function<ReadOptions, CompletableFuture<EventsPage>> read,
      ScopeScanCache before) {
    this.request = request;
    this.deadlineNanos = deadlineNanos;
    this.append = append;
    this.read = read;
    this.before = before;
    for (int i = 0; i < request.conditions().size(); i++) {
      if (request.conditions().get(i) instanceof ConcurrencyScope scope) {
        long after = before.after(scope);
        if (after > scope.after()) {
          lookedUpTo.put(i, after);
        }
      }
    }
    SentConditions conditions = SentConditions.inParts(conditions());
    this.lastSent = op(conditions, true);
    send(lastSent, conditions, Optional.empty());
  }

  public AppendOp lastSent() {
    return lastSent;
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    if (cancelled) {
      lastSent.cancel(false);
      CompletableFuture<EventsPage> reading = lastRead;
      if (reading != null) {
        reading.cancel(false);
      }
    }
    return cancelled;
  }

  // ---- sending ----

  private AppendOp op(SentConditions conditions, boolean withEvents) {
    return new AppendOp(
        request.identity(),
        AppendFrame.encodeBody(request, withEvents, conditions.sent()),
        deadlineNanos);
  }

  /** Resends the conditions, with the events unless a conflict was already found. */
  private void sendAgain(SentConditions conditions, Optional<VarveException> refusedInParts) {
    // After a conflict, only the other conditions remain to be checked. The caller's append id is
    // still sent, in case another attempt has committed.
    AppendOp op = op(conditions, found.isEmpty());
    lastSent = op;
    if (!isCancelled()) {
      send(op, conditions, refusedInParts);
    }
  }

  /**
   * Sends an append.
   *
   * @param refusedInParts the error from an earlier attempt with split filters, if any
   */
  private void send(
      AppendOp op, SentConditions conditions, Optional<VarveException> refusedInParts) {
    CompletableFuture<AppendResult> _ =
        append
            .apply(op)
            .whenComplete((result, failure) -> {
              try {
                if (failure instanceof InvalidArgumentException && refusedInParts.isPresent()) {
                  completeExceptionally(refusedInParts.get());
                } else if (failure != null) {
                  failed(conditions, failure);
                } else {
                  answered(conditions, result);
                }
              } catch (RuntimeException | Error broken) {
                completeExceptionally(broken);
              }
            });
  }

  private void answered(SentConditions conditions, AppendResult result) {
    if (result instanceof AppendResult.Conflict conflict) {
      conflict(conditions.failed(conflict.failed()));
    } else if (found.isEmpty() || ((AppendResult.Appended) result).doneBefore()) {
      complete(result);
    } else {
      conflict(new TreeMap<>());
    }
  }

  private void failed(SentConditions conditions, Throwable failure) {
    if (!(failure instanceof VarveException sent)) {
      completeExceptionally(failure);
      return;
    }
    VarveException refused = conditions.refused(sent);
    if (conditions.areTooManyParts(sent)) {
      sendAgain(SentConditions.whole(conditions()), Optional.of(refused));
    } else if (refused instanceof OutOfRangeException && !lookedUpTo.isEmpty()) {
      // The log was restored to an earlier state: use only the caller's positions.
      forget();
      sendAgain(SentConditions.inParts(conditions()), Optional.empty());
    } else if (refused instanceof ScopeTooWideException tooWide && looks < MAX_CHECKS) {
      looks++;
      look(0, tooWide);
    } else if (refused instanceof AppendIdReusedException && !found.isEmpty()) {
      // Another attempt has committed, and may be the match that the scan found. Resend in full:
      // the log deduplicates before it checks conditions.
      forget();
      sendAgain(SentConditions.inParts(conditions()), Optional.empty());
    } else if (refused instanceof OutcomeUnknownException && !found.isEmpty()) {
      completeExceptionally(
          new UnavailableException("not appended: " + refused.getMessage(), refused));
    } else {
      completeExceptionally(refused);
    }
  }

  private void forget() {
    lookedUpTo.forEach((index, position) ->
        before.remove(((ConcurrencyScope) request.conditions().get(index)).filter()));
    lookedUpTo.clear();
    found.clear();
  }

  /** Returns the caller's conditions, with each scope advanced past its scanned range. */
  private List<Condition> conditions() {
    List<Condition> conditions = new ArrayList<>(request.conditions());
    lookedUpTo.forEach((index, position) ->
        conditions.set(
            index,
            new ConcurrencyScope(((ConcurrencyScope) conditions.get(index)).filter(), position)));
    return conditions;
  }

  private void conflict(SortedMap<Integer, FailedCondition> failed) {
    found.forEach((index, event) ->
        failed.putIfAbsent(
            index,
            new FailedCondition(index, request.conditions().get(index), 0, Optional.of(event))));
    complete(
        new AppendResult.Conflict(
            failed.values().stream()
                .map(condition ->
                    new FailedCondition(
                        condition.index(),
                        request.conditions().get(condition.index()),
                        condition.foundVersion(),
                        condition.newest()))
                .toList()));
  }

  // ---- scanning ----

  /** Scans the scopes from this index on, then resends the append. */
  private void look(int index, ScopeTooWideException refused) {
    int next = index;
    while (next < request.conditions().size()
        && !(request.conditions().get(next) instanceof ConcurrencyScope)) {
      next++;
    }
    if (next == request.conditions().size()) {
      sendAgain(SentConditions.inParts(conditions()), Optional.empty());
      return;
    }
    int scope = next;
    CompletableFuture<Void> _ =
        look(scope)
            .thenRun(() -> look(scope + 1, refused))
            .exceptionally(failure -> {
              completeExceptionally(unfinished(refused, failure));
              return null;
            });
  }

  private CompletableFuture<Void> look(int index) {
    ConcurrencyScope scope = (ConcurrencyScope) request.conditions().get(index);
    // An index can be replaced by another of its name. Advancing a position past the drop would
    // hide that from the log, so fields are scanned only from the start, and never cached.
    boolean hasFields = scope.filter().hasFields();
    if (hasFields && scope.after() > 0) {
      return CompletableFuture.completedFuture(null);
    }
    long after = hasFields ? 0 : lookedUpTo.getOrDefault(index, scope.after());
    if (after == Long.MAX_VALUE) {
      return CompletableFuture.completedFuture(null); // beyond any head; the log rejects it
    }
    ReadOptions.Builder first = ReadOptions.builder().filter(scope.filter());
    return read(first.fromPosition(after + 1))
        .thenCompose(page ->
            page.events().isEmpty()
                ? CompletableFuture.completedFuture(page)
                : read(ReadOptions.builder().filter(scope.filter()).backward()))
        .thenAccept(page -> {
          lookedUpTo.put(index, Math.max(after, page.head()));
          if (page.events().isEmpty() && !found.containsKey(index) && !hasFields) {
            before.add(scope, page.head());
          }
          for (Event event : page.events()) {
            found.put(index, new ConflictingEvent(event.position(), event.source(), event.type()));
          }
        });
  }

  /** Reads the first match, if any. Ignores expired events, as a scope does. */
  private CompletableFuture<EventsPage> read(ReadOptions.Builder options) {
    long left = Math.max(1, deadlineNanos - System.nanoTime());
    ReadOptions asked = options.tellMissing().limit(1).deadline(Duration.ofNanos(left)).build();
    return readPastMissing(asked);
  }

  private CompletableFuture<EventsPage> readPastMissing(ReadOptions options) {
    CompletableFuture<EventsPage> page = read.apply(options);
    lastRead = page;
    return page.thenCompose(found -> {
      List<Event> first =
          found.events().stream().filter(event -> !event.isMissing()).limit(1).toList();
      if (!first.isEmpty() || found.next().isEmpty()) {
        return CompletableFuture.completedFuture(
            new EventsPage(first, found.head(), Optional.empty()));
      }
      // Each read repeats the missing-events marker, so request two: the marker and an event.
      ReadOptions next = found.next().get();
      return readPastMissing(
          new ReadOptions(
              next.source(),
              next.filter(),
              next.fromPosition(),
              next.fromVersion(),
              next.backward(),
              2,
              next.consistency(),
              next.deadline(),
              true,
              false));
    });
  }

  private static Throwable unfinished(ScopeTooWideException refused, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    ScopeTooWideException unfinished =
        new ScopeTooWideException(
            refused.getMessage()
                + "; the fallback of reading the matching events also failed: "
                + cause.getMessage(),
            refused.field());
    unfinished.addSuppressed(cause);
    return unfinished;
  }
}
