package io.varve.client.internal.aggregates;

import io.varve.client.AppendResult;
import io.varve.client.DeadlineExceededException;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Filter;
import io.varve.client.InvalidArgumentException;
import io.varve.client.NewEvent;
import io.varve.client.PermissionDeniedException;
import io.varve.client.ScopeTooWideException;
import io.varve.client.StorageFullException;
import io.varve.client.UnavailableException;
import io.varve.client.aggregates.AggregateState;
import io.varve.client.internal.aggregates.StateLoader.Freshness;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The states that one run of a command and its nested commands has loaded. It checks the new events
 * against them before the append, and advances the cache afterwards. Not thread-safe.
 */
public final class DecisionStates {
  private record OfSource<S>(StateLoader<S> states, StateCache.Entry<S> entry) {}

  private record OfFilter<S>(StateLoader<S> states, Filter filter, S state) {}

  private final List<OfSource<?>> sources = new ArrayList<>();
  private final List<OfFilter<?>> filters = new ArrayList<>();
  private final List<Consumer<AppendResult.Appended>> cacheUpdates = new ArrayList<>();
  private boolean unverified;

  public boolean hasLoaded() {
    return !sources.isEmpty() || !filters.isEmpty();
  }

  /** Whether an append has committed nothing, for a reason that other events could have avoided. */
  public static boolean isRefusal(Throwable failure) {
    return failure instanceof InvalidArgumentException
        || failure instanceof PermissionDeniedException
        || failure instanceof FailedPreconditionException
        || failure instanceof ScopeTooWideException
        || failure instanceof StorageFullException;
  }

  /** Whether a state may be stale, so that only a committed append proves it. */
  public boolean isUnverified() {
    return unverified;
  }

  /**
   * Returns a source's committed state.
   *
   * @param mayBeStale whether it may come from the cache alone, or from a read without a read index
   */
  public <S> AggregateState<S> load(StateLoader<S> states, String source, boolean mayBeStale) {
    Optional<StateCache.Entry<S>> cached =
        mayBeStale ? states.probablyCurrent(source) : Optional.empty();
    if (cached.isPresent()) {
      unverified = true;
      cacheUpdates.add(appended -> states.proved());
    }
    StateCache.Entry<S> entry =
        cached.orElseGet(
            () -> read(states, source, mayBeStale ? states.provable() : Freshness.LINEARIZABLE));
    sources.add(new OfSource<>(states, entry));
    return entry.state();
  }

  private <S> StateCache.Entry<S> read(StateLoader<S> states, String source, Freshness freshness) {
    if (freshness != Freshness.LINEARIZABLE) {
      try {
        StateCache.Entry<S> entry = states.forDecision(source, freshness);
        unverified = true;
        return entry;
      } catch (UnavailableException | DeadlineExceededException outage) {
        throw outage; // Another read would wait as long again.
      } catch (RuntimeException perhapsStale) {
        // No append would prove this failure, which the command may catch. So read again.
      }
    }
    return states.forDecision(source, Freshness.LINEARIZABLE);
  }

  /** Records a load by a filter. */
  public <S> void loaded(StateLoader<S> states, Filter filter, S state) {
    filters.add(new OfFilter<>(states, filter, state));
  }

  /**
   * Returns a state after events that have not committed yet.
   *
   * @param version the source's committed version; negative for a filter, whose events get 0
   */
  public static <S> S foldNew(StateLoader<S> states, S start, long version, List<NewEvent> events) {
    S state = start;
    long next = version;
    for (NewEvent event : events) {
      state = states.fold().applyPending(state, event, version < 0 ? 0 : ++next);
    }
    return state;
  }

  /**
   * Folds the new events into the loaded states, so that an event which would stop later loads is
   * not appended.
   *
   * @param later the events that the append's timers will add
   * @throws IllegalArgumentException if an aggregate cannot decode one of its events
   */
  public void prepare(List<NewEvent> events, List<NewEvent> later) {
    // Only a node can match fields.
    filters.stream()
        .filter(loaded -> !loaded.filter.hasFields())
        .forEach(loaded -> check(loaded, events, later));
    sources.forEach(loaded -> prepare(loaded, events, later));
  }

  private static <S> void check(OfFilter<S> loaded, List<NewEvent> events, List<NewEvent> later) {
    Predicate<NewEvent> matches =
        event -> loaded.filter.matches(event.recordedAt(0, 0, Instant.EPOCH));
    var unused = advance(loaded.states, loaded.state, -1, matches, events, later);
  }

  /** Returns the state after the matching events; the same object if it is mutable. */
  private static <S> S advance(
      StateLoader<S> states,
      S state,
      long version,
      Predicate<NewEvent> matches,
      List<NewEvent> events,
      List<NewEvent> later) {
    later.stream().filter(matches).forEach(states.fold()::requireLoadable);
    List<NewEvent> matching = events.stream().filter(matches).toList();
    if (states.guard().isMutable()) {
      // The command may have changed it, and there is no other copy to fold into.
      matching.forEach(states.fold()::requireLoadable);
      return state;
    }
    S after = foldNew(states, state, version, matching);
    states.guard().requireSeparateStates();
    return after;
  }

  private <S> void prepare(OfSource<S> loaded, List<NewEvent> events, List<NewEvent> later) {
    StateLoader<S> states = loaded.states;
    AggregateState<S> before = loaded.entry.state();
    String source = before.source();
    Predicate<NewEvent> isOwn = event -> event.source().equals(source);
    S after = advance(states, before.state(), before.version(), isOwn, events, later);
    List<Integer> own =
        IntStream.range(0, events.size()).filter(i -> isOwn.test(events.get(i))).boxed().toList();
    // A fold of raw events sees their positions and times, which only the next read knows.
    if (own.isEmpty() || states.fold().appliesUnknown() || !states.guard().mayCache()) {
      return;
    }
    long version = before.version() + own.size();
    cacheUpdates.add(
        appended -> {
          if (appended.versions().getOrDefault(source, 0L) == version) {
            long position = appended.firstPosition() + own.get(own.size() - 1);
            states
                .cache()
                .put(
                    new StateCache.Entry<>(
                        new AggregateState<>(source, after, version, position),
                        loaded.entry.identity(),
                        loaded.entry.snapshotVersion()));
          }
        });
  }

  /** Caches the prepared states. Runs no code of the application, and does not block. */
  public void committed(AppendResult.Appended appended) {
    // A replayed append may be an earlier attempt's, with other events.
    if (!appended.replayed() && !appended.doneBefore()) {
      cacheUpdates.forEach(update -> update.accept(appended));
    }
  }
}
