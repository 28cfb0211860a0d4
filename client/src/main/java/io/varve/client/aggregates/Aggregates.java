package io.varve.client.aggregates;

import io.varve.client.AppendId;
import io.varve.client.AppendIdReusedException;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ConflictException;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.EventsGoneException;
import io.varve.client.NewEvent;
import io.varve.client.Reaction;
import io.varve.client.ReadOptions;
import io.varve.client.RetryPolicy;
import io.varve.client.Share;
import io.varve.client.Timer;
import io.varve.client.VarveClient;
import io.varve.client.retry.DecisionRetry;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import io.varve.client.text.Printable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and updates aggregates of one type, with optimistic concurrency. Thread-safe; methods
 * block.
 *
 * <p>Recently used states are cached, so {@link #load} reads only newer events. {@link #update}
 * decides on the cached state and appends with its version as the expected version; it catches up
 * and decides again only after a conflict. A decision that yields no events or throws is repeated
 * on a state read from the log.
 *
 * @param <S> the state type
 */
public final class Aggregates<S> {

  private static final Logger LOG = LoggerFactory.getLogger(Aggregates.class);

  /** Above any log's limit per append; guards against an infinite iterable. */
  private static final int MAX_EVENTS = 65_536;

  private final VarveClient client;
  private final Aggregate<S> aggregate;
  private final EventCodec codec;
  private final RetryPolicy retry;
  private final StateCache<S> cache;
  private final Optional<SnapshotStore<S>> snapshots;
  private final int snapshotEvery;
  private final EventFold<S> fold;

  private Aggregates(Builder<S> builder) {
    this.client = builder.client;
    this.aggregate = builder.aggregate;
    this.codec = builder.codec;
    this.retry = builder.retry;
    this.cache = new StateCache<S>(builder.cacheSize).forLog(client.logName());
    this.snapshots = builder.snapshots.map(store -> store.forLog(client.logName()).orElse(store));
    this.snapshotEvery = builder.snapshotEvery;
    this.fold = new EventFold<>(aggregate, codec, builder.deferUnknownTypes);
  }

  private Aggregates(Aggregates<S> shared, String log) {
    this.client = shared.client.log(log);
    this.aggregate = shared.aggregate;
    this.codec = shared.codec;
    this.retry = shared.retry;
    this.cache = shared.cache.forLog(log);
    this.snapshots =
        shared.snapshots.map(
            store ->
                store
                    .forLog(log)
                    .orElseThrow(
                        () ->
                            new IllegalStateException(
                                store.getClass().getName()
                                    + " would mix the snapshots of different logs: override its forLog")));
    this.snapshotEvery = shared.snapshotEvery;
    this.fold = shared.fold;
  }

  /** Creates an instance for the client's log with the builder's defaults. */
  public static <S> Aggregates<S> of(VarveClient client, EventTypes types, Aggregate<S> aggregate) {
    return builder(client, types, aggregate).build();
  }

  /**
   * Returns a builder with default settings.
   *
   * @param types the event types that the aggregate folds; others go to {@link
   *     Aggregate#applyUnknown}
   */
  public static <S> Builder<S> builder(
      VarveClient client, EventTypes types, Aggregate<S> aggregate) {
    return new Builder<>(client, types, aggregate);
  }

  /**
   * Returns a copy for another log of the client, such as a tenant's. It is cheap, and shares the
   * cache.
   *
   * @throws IllegalStateException if the snapshot store does not implement {@link
   *     SnapshotStore#forLog}
   */
  public Aggregates<S> forLog(String log) {
    return log.equals(client.logName()) ? this : new Aggregates<>(this, log);
  }

  /** The client of the log that holds the aggregates. */
  public VarveClient client() {
    return client;
  }

  /**
   * Loads a source's state, including every append acknowledged before this call.
   *
   * @throws io.varve.client.VarveException if the read fails
   * @throws io.varve.client.serialization.EventSerializationException if an event cannot be
   *     decoded; a {@link io.varve.client.serialization.NewerEventException} if a newer program
   *     wrote it
   */
  public AggregateState<S> load(String source) {
    return caughtUp(Objects.requireNonNull(source, "source")).state();
  }

  /**
   * Loads the state that a source had at a position of the log, inclusive. It folds from the first
   * event, without the cache or snapshots, and fails as {@link #load} does.
   *
   * @param position 0 or more; one beyond the head gives the current state
   * @throws EventsGoneException if events up to the position, or directly after it, have expired,
   *     or one up to it is erased, unless the aggregate overrides {@link Aggregate#applyGone}
   */
  public AggregateState<S> loadAsOf(String source, long position) {
    if (position < 0) {
      throw new IllegalArgumentException("position must not be negative: " + position);
    }
    return loadUntil(source, event -> event.position() > position);
  }

  /** Like {@link #loadAsOf(String, long)}, with the events recorded at or before a time. */
  public AggregateState<S> loadAsOf(String source, Instant time) {
    Objects.requireNonNull(time, "time");
    return loadUntil(source, event -> event.recorded().isAfter(time));
  }

  private AggregateState<S> loadUntil(String source, Predicate<Event> isLater) {
    AggregateState<S> loaded = nothing(source).state();
    try (EventStream events = read(source, 1)) {
      for (Event event : events) {
        // A gap marker does not say when its first event was appended.
        if (!event.isMissing() && isLater.test(event)) {
          break;
        }
        loaded =
            new AggregateState<>(
                source, fold.apply(loaded.state(), event), event.version(), event.position());
      }
    }
    return loaded;
  }

  /**
   * Evicts a source's cached state and deletes its snapshot. Loading does this automatically when
   * it finds an erasure; call this from {@code onErased} for sources that may never be loaded
   * again.
   */
  public void forget(String source) {
    cache.remove(source);
    try {
      if (snapshots.isPresent()) {
        snapshots.get().delete(source);
      }
    } catch (Exception e) {
      LOG.warn(
          "The snapshot of source '{}' could not be deleted, and may still contain erased data",
          Printable.line(source),
          e);
    }
  }

  /**
   * Decides on a source's state and appends the resulting events, retrying after a conflict.
   *
   * @param decide returns the events to append, each an object or an {@link EventWith}, and any
   *     {@link Timer}s and {@link Share}s; none = no change. It may be called several times, so it
   *     must not have side effects. If it or the fold throws, the exception propagates and nothing
   *     is appended
   * @throws io.varve.client.VarveException if a read or the append fails
   * @throws io.varve.client.serialization.EventSerializationException as for {@link #load}
   */
  public UpdateResult<S> update(String source, Function<? super S, ? extends Iterable<?>> decide) {
    return update(source, Optional.empty(), Optional.empty(), decide);
  }

  /**
   * Like {@link #update(String, Function)}, but idempotent. If the append id has already landed,
   * the result has that append, marked as replayed, and the source's current state; {@code decide}
   * is not called.
   *
   * @param appendId from {@link VarveClient#newAppendId()}, stored before the first attempt
   * @throws IllegalArgumentException if the id belongs to an append to another source
   */
  public UpdateResult<S> update(
      String source, AppendId appendId, Function<? super S, ? extends Iterable<?>> decide) {
    try {
      return update(source, Optional.of(appendId), Optional.empty(), decide);
    } catch (AppendIdReusedException concurrentRetry) {
      return replayed(source, appendId).orElseThrow(() -> concurrentRetry);
    }
  }

  private UpdateResult<S> update(
      String source,
      Optional<AppendId> appendId,
      Optional<Reaction> reaction,
      Function<? super S, ? extends Iterable<?>> decide) {
    Objects.requireNonNull(decide, "decide");
    Optional<StateCache.Entry<S>> cached = cache.get(source, client.logIdentity());
    boolean asked = cached.isEmpty();
    StateCache.Entry<S> entry = cached.orElseGet(() -> caughtUp(source));
    DecisionRetry retries = new DecisionRetry(retry);
    int attempt = 1;
    while (true) {
      // After each read, which may have included the events of an earlier attempt.
      Optional<UpdateResult<S>> replayed = appendId.flatMap(id -> replayed(source, id));
      if (replayed.isPresent()) {
        return replayed.get();
      }
      // Empty if the cached state may be stale.
      Optional<Decided<S>> decided = decide(entry.state(), decide, asked);
      if (decided.isPresent()) {
        if (decided.get().isEmpty()) {
          return new UpdateResult.Unchanged<>(entry.state());
        }
        AppendRequest.Builder request =
            AppendRequest.builder()
                .events(decided.get().events())
                .expectVersion(source, entry.state().version());
        decided.get().timers().forEach(request::timer);
        decided.get().shares().forEach(request::share);
        appendId.ifPresent(request::appendId);
        AppendRequest append = request.build();
        AppendResult result = client.append(reaction.map(append::reactingTo).orElse(append));
        if (result instanceof AppendResult.Appended appended) {
          return new UpdateResult.Updated<>(
              landed(entry, decided.get(), appended), appended, attempt);
        }
        if (!retries.mayFollow(attempt)) {
          return new UpdateResult.Conflict<>(((AppendResult.Conflict) result).failed(), attempt);
        }
        // A first conflict usually means a stale cache.
        if (attempt++ > 1) {
          retries.pause("the update was retried");
        }
      }
      entry = caughtUp(source);
      asked = true;
    }
  }

  /**
   * Like {@link #update(String, Function)}, as the reaction to a delivered event: it commits once,
   * however often the event is delivered. A group's handler calls {@code Delivered.update} instead.
   *
   * @return empty if there was nothing to append. If a reaction had already committed, the result
   *     is {@link AppendResult.Appended#doneBefore}, even if {@code decide} now throws
   * @throws ConflictException if every attempt conflicted
   */
  public Optional<AppendResult.Appended> react(
      Reaction reaction, String source, Function<? super S, ? extends Iterable<?>> decide) {
    UpdateResult<S> result;
    try {
      result = update(source, Optional.empty(), Optional.of(reaction), decide);
    } catch (RuntimeException failure) {
      // The cause may be this reaction's own events from an earlier delivery, or the event's
      // erasure.
      AppendResult.Appended probe =
          client.append(AppendRequest.of(List.of(), List.of()).reactingTo(reaction)).orThrow();
      if (!probe.doneBefore()) {
        throw failure;
      }
      return Optional.of(probe);
    }
    if (result instanceof UpdateResult.Conflict<S> conflict) {
      throw new ConflictException(new AppendResult.Conflict(conflict.failed()));
    }
    return result instanceof UpdateResult.Updated<S> updated
        ? Optional.of(updated.appended())
        : Optional.empty();
  }

  private Optional<UpdateResult<S>> replayed(String source, AppendId appendId) {
    Optional<AppendResult.Appended> appended = client.getAppend(appendId).appended();
    // An append without events has no versions.
    if (appended
        .map(AppendResult.Appended::versions)
        .filter(all -> !all.isEmpty() && !all.containsKey(source))
        .isPresent()) {
      throw new IllegalArgumentException(
          "the append id " + appendId.id() + " was used for another source");
    }
    return appended.map(earlier -> new UpdateResult.Updated<>(load(source), earlier, 1));
  }

  /** New events, timers and shares, and the state after the events. */
  private record Decided<S>(
      List<NewEvent> events, List<Timer> timers, List<Share> shares, S after) {
    boolean isEmpty() {
      return events.isEmpty() && timers.isEmpty() && shares.isEmpty();
    }
  }

  /** Returns empty if the decision must be repeated on a state read from the log. */
  private Optional<Decided<S>> decide(
      AggregateState<S> before, Function<? super S, ? extends Iterable<?>> decide, boolean asked) {
    List<NewEvent> events = new ArrayList<>();
    List<Timer> timers = new ArrayList<>(0);
    List<Share> shares = new ArrayList<>(0);
    S state = before.state();
    try {
      for (Object event : decide.apply(before.state())) {
        if (events.size() + timers.size() + shares.size() == MAX_EVENTS) {
          throw new IllegalArgumentException(
              "an update of source '"
                  + before.source()
                  + "' produced more than "
                  + MAX_EVENTS
                  + " events: split it");
        }
        if (event instanceof Share share) {
          shares.add(share);
          continue;
        }
        if (event instanceof Timer timer) {
          timers.add(timer);
          continue;
        }
        NewEvent encoded = encode(before.source(), Objects.requireNonNull(event, "event"));
        events.add(encoded);
        fold.checkEvent(state, encoded.type(), event);
        // Fold before appending: an event that cannot be folded would make its source unloadable.
        state =
            fold.apply(
                state, encoded.recordedAt(0, before.version() + events.size(), Instant.now()));
      }
      S after = state;
      timers.replaceAll(timer -> encodeTimer(before.source(), after, timer));
    } catch (RuntimeException refused) {
      if (asked) {
        throw refused;
      }
      return Optional.empty();
    }
    return Optional.of(new Decided<>(events, timers, shares, state))
        .filter(one -> asked || !one.isEmpty());
  }

  private Timer encodeTimer(String source, S state, Timer timer) {
    Timer encoded = timer.encoded(source, this::encode);
    encoded
        .newEvent()
        .filter(event -> event.source().equals(source))
        .ifPresent(event -> fold.checkTimerEvent(state, event.type(), timer.event().orElseThrow()));
    return encoded;
  }

  private NewEvent encode(String source, Object event) {
    return codec.encode(source, event).sourceType(aggregate.sourceType()).build();
  }

  /** The expected version held, so exactly these events follow the state. */
  private AggregateState<S> landed(
      StateCache.Entry<S> before, Decided<S> decided, AppendResult.Appended appended) {
    if (decided.events().isEmpty() || appended.doneBefore()) {
      return before.state();
    }
    String source = before.state().source();
    S state = decided.after();
    if (fold.appliesUnknown()) {
      // Fold again: raw events expose their position and time, which were unknown before.
      state = before.state().state();
      long position = appended.firstPosition();
      long version = before.state().version();
      for (NewEvent event : decided.events()) {
        state = fold.apply(state, event.recordedAt(position++, ++version, appended.recorded()));
      }
    }
    AggregateState<S> after =
        new AggregateState<>(source, state, appended.version(source), appended.lastPosition());
    return keep(after, before.snapshotVersion()).state();
  }

  // ---- reading ----

  private EventStream read(String source, long fromVersion) {
    return client.read(
        ReadOptions.builder().source(source).fromVersion(fromVersion).tellMissing().build());
  }

  private StateCache.Entry<S> caughtUp(String source) {
    return caughtUp(
        cache.get(source, client.logIdentity()).orElseGet(() -> snapshotOrNothing(source)));
  }

  private StateCache.Entry<S> caughtUp(StateCache.Entry<S> from) {
    String source = from.state().source();
    AggregateState<S> start = from.state();
    S state = start.state();
    long version = start.version();
    long position = start.position();
    boolean metErasure = false;
    try (EventStream stream = read(source, version + 1)) {
      for (Iterator<Event> events = stream.iterator(); events.hasNext(); ) {
        Event event = events.next();
        if (!metErasure && isErasure(event)) {
          metErasure = true;
          if (start.version() > 0 || mayHaveSnapshot(source)) {
            forget(source);
          }
          if (start.version() > 0) {
            return caughtUp(nothing(source));
          }
        }
        if (event.isMissing() && start.version() > 0) {
          // The snapshot stays: it may be the only record of the expired events.
          cache.remove(source);
          StateCache.Entry<S> snapshot = snapshotOrNothing(source);
          return caughtUp(
              snapshot.state().version() > start.version() ? snapshot : nothing(source));
        }
        try {
          state = fold.apply(state, event);
        } catch (EventsGoneException gap) {
          if (!metErasure && mayHaveSnapshot(source) && hasErasure(events)) {
            forget(source);
          }
          throw gap;
        }
        version = event.version();
        position = event.position();
      }
    }
    return keep(new AggregateState<>(source, state, version, position), from.snapshotVersion());
  }

  /** A stub counts too, since its notice may have expired. */
  private static boolean isErasure(Event event) {
    return event.isErased() || event.isErasureNotice();
  }

  private static boolean hasErasure(Iterator<Event> events) {
    while (events.hasNext()) {
      if (isErasure(events.next())) {
        return true;
      }
    }
    return false;
  }

  /** A snapshot that is unusable, such as one of another fold version, can hold erased data too. */
  private boolean mayHaveSnapshot(String source) {
    try {
      return snapshots.isPresent() && snapshots.get().load(source).isPresent();
    } catch (Exception unreadable) {
      return true;
    }
  }

  private StateCache.Entry<S> nothing(String source) {
    return new StateCache.Entry<>(
        new AggregateState<>(source, aggregate.initial(), 0, 0), Optional.empty(), 0);
  }

  private StateCache.Entry<S> snapshotOrNothing(String source) {
    StateCache.Entry<S> nothing = nothing(source);
    if (snapshots.isEmpty()) {
      return nothing;
    }
    try {
      UUID identity = client.logIdentity().orElseGet(() -> client.head().logIdentity());
      return loadSnapshot(source)
          .filter(snapshot -> snapshot.logIdentity().equals(identity))
          .filter(snapshot -> snapshot.foldVersion() == aggregate.foldVersion())
          .map(
              snapshot ->
                  new StateCache.Entry<>(
                      new AggregateState<>(
                          source, snapshot.state(), snapshot.version(), snapshot.position()),
                      Optional.of(identity),
                      snapshot.version()))
          .orElse(nothing);
    } catch (io.varve.client.VarveException notTheStore) {
      throw notTheStore;
    } catch (Exception e) {
      LOG.warn(
          "No snapshot of source '{}' could be loaded; folding all of its events",
          Printable.line(source),
          e);
      return nothing;
    }
  }

  private Optional<Snapshot<S>> loadSnapshot(String source) throws Exception {
    try {
      return snapshots.orElseThrow().load(source);
    } catch (IncompleteSnapshotException incomplete) {
      boolean expired;
      try (EventStream events = read(source, 1)) {
        expired = events.stream().anyMatch(Event::isMissing);
      }
      LOG.warn(
          "Source '{}': {}; {}",
          Printable.line(source),
          incomplete.getMessage(),
          expired
              ? "using null or default values, because events have expired"
              : "folding all of its events");
      return expired ? Optional.of(incomplete.snapshot()) : Optional.empty();
    }
  }

  private StateCache.Entry<S> keep(AggregateState<S> state, long snapshotVersion) {
    Optional<UUID> identity = client.logIdentity();
    long snapshot = snapshotVersion;
    if (snapshots.isPresent()
        && identity.isPresent()
        && state.version() - snapshotVersion >= snapshotEvery) {
      try {
        snapshots
            .get()
            .save(
                state.source(),
                new Snapshot<>(
                    state.state(),
                    state.version(),
                    state.position(),
                    identity.get(),
                    aggregate.foldVersion()));
        snapshot = state.version();
      } catch (Exception e) {
        LOG.warn("A snapshot of source '{}' could not be saved", Printable.line(state.source()), e);
      }
    }
    StateCache.Entry<S> entry = new StateCache.Entry<>(state, identity, snapshot);
    cache.put(entry);
    return entry;
  }

  /**
   * Configures {@link Aggregates}. Not thread-safe.
   *
   * @param <S> the state
   */
  public static final class Builder<S> {
    private final VarveClient client;
    private final Aggregate<S> aggregate;
    private EventCodec codec;
    private RetryPolicy retry = RetryPolicy.defaults().withMaxAttempts(10);
    private int cacheSize = 1_000;
    private Optional<SnapshotStore<S>> snapshots = Optional.empty();
    private int snapshotEvery = 100;
    private boolean deferUnknownTypes;

    private Builder(VarveClient client, EventTypes types, Aggregate<S> aggregate) {
      this.client = Objects.requireNonNull(client, "client");
      this.aggregate = Objects.requireNonNull(aggregate, "aggregate");
      this.codec = EventCodec.json(types);
    }

    /** How events are written and read. Default: JSON. */
    public Builder<S> codec(EventCodec codec) {
      this.codec = Objects.requireNonNull(codec, "codec");
      return this;
    }

    /** The retry policy for conflicts, capped at 1,000 attempts. Default: 10 attempts. */
    public Builder<S> retry(RetryPolicy retry) {
      this.retry = Objects.requireNonNull(retry, "retry");
      return this;
    }

    /** The number of states in the LRU cache, 1 to 10,000,000. Default 1,000. */
    public Builder<S> cacheSize(int states) {
      if (states < 1 || states > 10_000_000) {
        throw new IllegalArgumentException("cacheSize must be 1 to 10000000: " + states);
      }
      this.cacheSize = states;
      return this;
    }

    /**
     * Enables snapshots. Default: none.
     *
     * @param every the number of new events after which a source's snapshot is replaced; 1 or more
     */
    public Builder<S> snapshots(SnapshotStore<S> store, int every) {
      if (every < 1) {
        throw new IllegalArgumentException("every must be at least 1: " + every);
      }
      this.snapshots = Optional.of(store);
      this.snapshotEvery = every;
      return this;
    }

    /**
     * Leaves a source to a newer release if it has an event whose type is neither registered nor
     * {@linkplain EventTypes#ignoring ignored}: loads and updates throw {@link
     * io.varve.client.serialization.NewerEventException}. By default such events go to {@link
     * Aggregate#applyUnknown}, so that decisions and snapshots omit them.
     */
    public Builder<S> deferUnknownTypes() {
      this.deferUnknownTypes = true;
      return this;
    }

    /** Builds the instance. */
    public Aggregates<S> build() {
      return new Aggregates<>(this);
    }
  }
}
