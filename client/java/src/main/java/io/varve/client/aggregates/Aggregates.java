package io.varve.client.aggregates;

import io.varve.client.AppendId;
import io.varve.client.AppendIdReusedException;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ConflictException;
import io.varve.client.EventsGoneException;
import io.varve.client.Reaction;
import io.varve.client.RetryPolicy;
import io.varve.client.Share;
import io.varve.client.Timer;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.UpdateDecider.Decided;
import io.varve.client.commands.RejectedException;
import io.varve.client.internal.aggregates.ActiveDecision;
import io.varve.client.internal.aggregates.Attempts;
import io.varve.client.internal.aggregates.DecisionStates;
import io.varve.client.internal.aggregates.Loaders;
import io.varve.client.internal.aggregates.MutationGuard;
import io.varve.client.internal.aggregates.Run;
import io.varve.client.internal.aggregates.SameLog;
import io.varve.client.internal.aggregates.StateCache;
import io.varve.client.internal.aggregates.StateLoader;
import io.varve.client.internal.aggregates.Turns;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import io.varve.client.serialization.JsonEventSerializer;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * The cache and snapshots of one aggregate, for {@code Commands.Builder.aggregates}, and its
 * earlier states. Thread-safe; methods block.
 *
 * <p>Recently used immutable states are cached, so a load reads only newer events. An update runs
 * as a command does: it decides on the cached state, appends with that version as the expected one,
 * and decides again after a conflict. A decision that yields no events, rejects or throws is
 * repeated on a state read from the log.
 *
 * @param <S> the state type
 */
public final class Aggregates<S> {
  static {
    Loaders.setAccessor(aggregates -> ((Aggregates<?>) aggregates).states);
  }

  private final VarveClient client;
  private final RetryPolicy retry;
  private final MutationGuard<S> guard;
  private final UpdateDecider<S> decider;
  private final StateLoader<S> states;
  private final Turns turns;

  private Aggregates(StateLoader<S> states, RetryPolicy retry, Turns turns) {
    this.turns = turns;
    this.client = states.client();
    this.retry = retry;
    this.guard = states.guard();
    this.decider = new UpdateDecider<>(states);
    this.states = states;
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
    return log.equals(client.logName())
        ? this
        : new Aggregates<>(states.forLog(client.log(log)), retry, turns);
  }

  /** The client of the log that holds the aggregates. */
  public VarveClient client() {
    return client;
  }

  /**
   * Loads a source's state, including every append acknowledged before this call. Prefer {@code
   * Commands.load}, unless you need the version. Inside a command, the load of a {@link
   * TypedAggregate} is one of that command's decision.
   *
   * @throws io.varve.client.VarveException if the read fails
   * @throws io.varve.client.serialization.EventSerializationException if an event cannot be
   *     decoded; a {@link io.varve.client.serialization.NewerEventException} if a newer program
   *     wrote it
   */
  public AggregateState<S> load(String source) {
    Objects.requireNonNull(source, "source");
    Optional<ActiveDecision> decision = ActiveDecision.toJoin(client);
    if (decision.isPresent() && states.aggregate() instanceof TypedAggregate) {
      return decision.get().join(states, source);
    }
    decision.ifPresent(ActiveDecision::bypassed);
    return states.caughtUp(source).state();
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
    return states.loadUntil(source, event -> event.position() > position);
  }

  /** Like {@link #loadAsOf(String, long)}, with the events recorded at or before a time. */
  public AggregateState<S> loadAsOf(String source, Instant time) {
    Objects.requireNonNull(time, "time");
    return states.loadUntil(source, event -> event.recorded().isAfter(time));
  }

  /**
   * Evicts a source's cached state and deletes its snapshot. Loading does this automatically when
   * it finds an erasure; call this from {@code onErased} and {@code onFieldErasureNotice} for
   * sources that may never be loaded again.
   */
  public void forget(String source) {
    states.forget(source);
  }

  /**
   * Decides on a source's state and appends the resulting events, retrying after a conflict.
   *
   * @param decide returns the events to append, each an object or an {@link EventWith}, and any
   *     {@link Timer}s and {@link Share}s; none = no change. It may be called several times, so it
   *     must not have side effects. If it or the fold throws, the exception propagates and nothing
   *     is appended
   * @throws RejectedException if {@code decide} returns a {@link
   *     io.varve.client.commands.Rejection}, even among events
   * @throws IllegalStateException inside a command on this log, if the aggregate is typed, or the
   *     command loads aggregates or returns an effect
   * @throws io.varve.client.VarveException if a read or the append fails
   * @throws io.varve.client.serialization.EventSerializationException as for {@link #load}
   * @deprecated Use a command that loads the aggregate, with {@code Commands.run}.
   */
  @Deprecated(since = "0.9")
  public UpdateResult<S> update(String source, Function<? super S, ? extends Iterable<?>> decide) {
    return update(source, Optional.empty(), Optional.empty(), decide);
  }

  /**
   * Like {@link #update(String, Function)}, but idempotent. If the append id has already committed,
   * the result has that append, marked as replayed, and the source's current state; {@code decide}
   * is not called.
   *
   * @param appendId from {@link VarveClient#newAppendId()}, stored before the first attempt
   * @throws IllegalArgumentException if the id belongs to an append to another source
   * @deprecated Use a command that loads the aggregate, with {@code Commands.run(command,
   *     appendId)}.
   */
  @Deprecated(since = "0.9")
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
    if (ActiveDecision.in(client)
        .filter(decision -> decision.isTyped() || states.aggregate() instanceof TypedAggregate)
        .isPresent()) {
      throw new IllegalStateException(
          "an update inside a command would append by itself, at each of the command's attempts:"
              + " return its events from handle(), or run a nested command");
    }
    Update<S> update = new Update<>(source, appendId, reaction, decide);
    try (Attempts attempts = Attempts.ofUpdate(client, turns, retry)) {
      return attempts.execute(
          () -> attempts.decide(loaded -> run(update, loaded, attempts.mayBeStale())));
    }
  }

  private record Update<S>(
      String source,
      Optional<AppendId> appendId,
      Optional<Reaction> reaction,
      Function<? super S, ? extends Iterable<?>> decide) {}

  private Run<UpdateResult<S>> run(Update<S> update, DecisionStates loaded, boolean mayBeStale) {
    boolean wasMutable = guard.isMutable();
    StateCache.Entry<S> entry =
        loaded.load(states, update.source, mayBeStale, StateLoader.Freshness.LINEARIZABLE);
    // After each read, which may have included the events of an earlier attempt.
    Optional<UpdateResult<S>> replayed = update.appendId.flatMap(id -> replayed(update.source, id));
    if (replayed.isPresent()) {
      return new Run.Settled<>(replayed.get());
    }
    Decided<S> decided;
    try {
      decided = decider.decide(entry.state(), () -> states.copyOf(entry.state()), update.decide);
      // If the fold has just turned out to change states, this one may have been shared.
      if (guard.isMutable() != wasMutable) {
        throw new StateLoader.OutdatedException();
      }
    } catch (StateLoader.OutdatedException outdated) {
      loaded.distrust();
      throw outdated;
    }
    if (decided.isEmpty()) {
      return new Run.Settled<>(new UpdateResult.Unchanged<>(unchanged(entry.state(), decided)));
    }
    SameLog.require(client, entry.identity());
    return new Run.Append<>(
        request(update, entry.state().version(), decided),
        (response, attempt) -> {
          if (response instanceof AppendResult.Conflict conflict) {
            return new UpdateResult.Conflict<>(conflict.failed(), attempt);
          }
          AppendResult.Appended appended = response.orThrow();
          loaded.committed(appended);
          return new UpdateResult.Updated<>(committed(entry, decided, appended), appended, attempt);
        });
  }

  private static AppendRequest request(Update<?> update, long version, Decided<?> decided) {
    AppendRequest.Builder builder =
        AppendRequest.builder().events(decided.events()).expectVersion(update.source, version);
    decided.timers().forEach(builder::timer);
    decided.shares().forEach(builder::share);
    update.appendId.ifPresent(builder::appendId);
    AppendRequest request = builder.build();
    return update.reaction.map(request::reactingTo).orElse(request);
  }

  /**
   * Like {@link #update(String, Function)}, as the reaction to a delivered event: it commits once,
   * however often the event is delivered. A group's handler calls {@code Delivered.update} instead.
   *
   * @return empty if there was nothing to append. If a reaction had already committed, the result
   *     is {@link AppendResult.Appended#doneBefore}, even if {@code decide} now throws
   * @throws ConflictException if every attempt conflicted
   * @deprecated Use a command that loads the aggregate, with {@code Commands.reactingTo}.
   */
  @Deprecated(since = "0.9")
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
    result.orThrow();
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
    return appended.map(
        earlier -> new UpdateResult.Updated<>(states.caughtUp(source).state(), earlier, 1));
  }

  private AggregateState<S> unchanged(AggregateState<S> before, Decided<S> decided) {
    return new AggregateState<>(
        before.source(), decided.unchanged(), before.version(), before.position());
  }

  /** The expected version held, so exactly these events follow the state. */
  private AggregateState<S> committed(
      StateCache.Entry<S> before, Decided<S> decided, AppendResult.Appended appended) {
    if (decided.events().isEmpty() || appended.doneBefore()) {
      return unchanged(before.state(), decided);
    }
    String source = before.state().source();
    S state = decided.after().apply(appended);
    AggregateState<S> after =
        new AggregateState<>(source, state, appended.version(source), appended.lastPosition());
    return states.keep(after, before.identity(), before.snapshotVersion()).state();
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
    private int cacheSize = StateLoader.CACHE_SIZE;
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
     * Aggregate#applyUnknown}, so that decisions and snapshots omit them. A {@link TypedAggregate}
     * always defers.
     */
    public Builder<S> deferUnknownTypes() {
      this.deferUnknownTypes = true;
      return this;
    }

    /**
     * Builds the instance.
     *
     * @throws IllegalArgumentException if a {@link TypedAggregate} contradicts the event types
     */
    public Aggregates<S> build() {
      return new Aggregates<>(
          StateLoader.create(
              client,
              aggregate,
              codec,
              deferUnknownTypes,
              cacheSize,
              snapshots.map(this::withCodecsJson),
              snapshotEvery),
          retry,
          new Turns());
    }

    private SnapshotStore<S> withCodecsJson(SnapshotStore<S> store) {
      Optional<JsonEventSerializer> customized =
          codec.jsonSerializer().filter(JsonEventSerializer::isCustomized);
      return store instanceof JdbcSnapshotStore<S> table && customized.isPresent()
          ? table.with(customized.get())
          : store;
    }
  }
}
