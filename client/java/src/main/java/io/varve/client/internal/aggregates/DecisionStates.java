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
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The states that one run of a command and its nested commands has loaded. It checks the new events
 * against them before the append, and advances the cache afterwards. Not thread-safe.
 */
public final class DecisionStates {
  private record OfSource<S>(StateLoader<S> states, StateCache.Entry<S> entry, long beganNanos) {}

  private record OfFilter<S>(
      StateLoader<S> states, Filter filter, StateCache.FilterEntry<S> entry, long beganNanos) {}

  private final List<OfSource<?>> sources = new ArrayList<>();
  private final List<OfFilter<?>> filters = new ArrayList<>();
  private final List<Consumer<AppendResult.Appended>> cacheUpdates = new ArrayList<>();
  private final long position;
  private final long beganNanos = System.nanoTime();

  /** The states of the run before, which are not after {@link #position}. */
  private final List<OfSource<?>> earlierSources;

  private final List<OfFilter<?>> earlierFilters;
  private boolean unverified;
  private int reads;

  /** Starts a run in which each read sees the log as it is then. */
  DecisionStates() {
    this(StateLoader.LATEST, List.of(), List.of());
  }

  private DecisionStates(long position, List<OfSource<?>> sources, List<OfFilter<?>> filters) {
    this.position = position;
    this.earlierSources = sources;
    this.earlierFilters = filters;
  }

  /** Starts the next run, in which all reads end at a head that was read after this run. */
  DecisionStates againAt(long head) {
    return new DecisionStates(head, sources, filters);
  }

  /** The position after which this run must see no event. */
  public long position() {
    return position;
  }

  /** Records a read that is not a load. */
  public void countRead() {
    reads++;
  }

  boolean hasSeveralReads() {
    return reads > 1;
  }

  /** Whether the results of its reads may never have held at one moment. */
  boolean mayBeTorn() {
    return hasSeveralReads() && position == StateLoader.LATEST;
  }

  /** The time from the start of the run to its first load of a state that events may change. */
  long nanosBeforeLoad(List<NewEvent> events) {
    Set<String> changed = events.stream().map(NewEvent::source).collect(Collectors.toSet());
    return LongStream.concat(
            sources.stream()
                .filter(one -> changed.contains(one.entry.state().source()))
                .mapToLong(OfSource::beganNanos),
            filters.stream().mapToLong(OfFilter::beganNanos))
        .map(began -> began - beganNanos)
        .min()
        .orElse(0);
  }

  long elapsedNanos() {
    return System.nanoTime() - beganNanos;
  }

  /** Whether an append has committed nothing, for a reason that other events could have avoided. */
  static boolean isRefusal(Throwable failure) {
    return failure instanceof InvalidArgumentException
        || failure instanceof PermissionDeniedException
        || failure instanceof FailedPreconditionException
        || failure instanceof ScopeTooWideException
        || failure instanceof StorageFullException;
  }

  /** Whether a state may be stale, so that only a committed append proves it. */
  boolean isUnverified() {
    return unverified;
  }

  /**
   * Returns a source's committed state.
   *
   * @param mayBeStale whether it may come from the cache alone
   * @param freshness what suffices otherwise, if it may be stale
   */
  public <S> StateCache.Entry<S> load(
      StateLoader<S> states, String source, boolean mayBeStale, Freshness freshness) {
    long began = System.nanoTime();
    Optional<StateCache.Entry<S>> cached =
        mayBeStale ? states.probablyCurrent(source) : Optional.empty();
    if (cached.isPresent()) {
      unverified = true;
      cacheUpdates.add(appended -> states.proved());
    }
    StateCache.Entry<S> entry =
        cached.orElseGet(() ->
            position == StateLoader.LATEST
                ? read(states, source, mayBeStale ? freshness : Freshness.LINEARIZABLE)
                : states.at(source, position, earlier(states, source)));
    unverified |= entry.state().position() > position;
    sources.add(new OfSource<>(states, entry, began));
    countRead();
    return entry;
  }

  /** Returns a filter's committed state. */
  public <S> StateCache.FilterEntry<S> load(FilterLoader<S> loader) {
    long began = System.nanoTime();
    StateCache.FilterEntry<S> entry =
        position == StateLoader.LATEST
            ? loader.caughtUp()
            : loader.at(position, earlier(loader.states(), loader.filter()));
    filters.add(new OfFilter<>(loader.states(), loader.filter(), entry, began));
    countRead();
    return entry;
  }

  @SuppressWarnings("unchecked") // One fold has one type of state.
  private <S> Optional<StateCache.Entry<S>> earlier(StateLoader<S> states, String source) {
    return earlierSources.stream()
        .filter(one -> one.states.fold() == states.fold())
        .map(one -> (StateCache.Entry<S>) one.entry)
        .filter(entry -> entry.state().source().equals(source))
        .findFirst();
  }

  @SuppressWarnings("unchecked") // One fold has one type of state.
  private <S> Optional<StateCache.FilterEntry<S>> earlier(StateLoader<S> states, Filter filter) {
    return earlierFilters.stream()
        .filter(one -> one.states.fold() == states.fold() && one.filter.equals(filter))
        .map(one -> (StateCache.FilterEntry<S>) one.entry)
        .findFirst();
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
    var _ = advance(loaded.states, loaded.entry.state(), -1, matches, events, later);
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
    // Only the next read knows the events as they are stored.
    if (own.isEmpty() || states.definition().seesStoredEvents() || !states.guard().mayCache()) {
      return;
    }
    long version = before.version() + own.size();
    cacheUpdates.add(appended -> {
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
