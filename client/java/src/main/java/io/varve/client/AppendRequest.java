package io.varve.client;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * An atomic append: either all of its events commit, adjacent and in order, or none does. Create
 * one with {@link #builder()} or {@link #of}.
 *
 * <p>A request without events, timers and shares only checks its conditions.
 *
 * @param events the events, for one or many sources; at most 4,096 and 4 MiB in total
 * @param conditions conditions that must all hold; at most 64, where a filter counts once for every
 *     16 items
 * @param identity how retries are deduplicated. A request with an {@link Origin} has no conditions,
 *     and may have voids instead of events
 * @param deadline the timeout, including retries; empty = the client's deadline
 * @param recorded the original recorded time of events copied from another log, with microsecond
 *     precision; empty = now. Requires {@link ClusterDescription#formatLevel()} 2
 * @param reaction the delivered event that this append reacts to, so that the reaction commits
 *     once. Without events, the request only checks whether one has committed
 * @param timers applied in order, and counted towards the limits of events. They need a source and
 *     encoded events, and exclude an origin and a recorded time. The result's positions and
 *     versions cover only the events; without any, its positions are those of the timers' records
 * @param shares applied in order. For limits, origins and the result, they count like timers
 */
public record AppendRequest(
    List<NewEvent> events,
    List<Condition> conditions,
    Identity identity,
    Optional<Duration> deadline,
    Optional<Instant> recorded,
    Optional<Reaction> reaction,
    List<Timer> timers,
    List<Share> shares) {

  public AppendRequest {
    events = List.copyOf(events);
    conditions = List.copyOf(conditions);
    Objects.requireNonNull(identity, "identity");
    Objects.requireNonNull(deadline, "deadline");
    deadline.ifPresent(d -> Durations.requirePositive(d, "deadline"));
    Objects.requireNonNull(recorded, "recorded");
    Objects.requireNonNull(reaction, "reaction");
    timers = List.copyOf(timers);
    shares = List.copyOf(shares);
    for (Timer timer : timers) {
      if (timer.newEvent().isEmpty() && timer.source().isEmpty()) {
        throw new IllegalArgumentException(
            "the timer '" + timer.name() + "' has no source: use Timer.cancel(source, name)");
      }
    }
    if (identity instanceof Origin && !conditions.isEmpty()) {
      throw new IllegalArgumentException("an append with an origin cannot have conditions");
    }
  }

  /** Creates a request with the client's deadline and a generated append id. */
  public static AppendRequest of(List<NewEvent> events, List<Condition> conditions) {
    return new AppendRequest(
        events,
        conditions,
        Automatic.INSTANCE,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        List.of());
  }

  /** Returns a copy that is a reaction to a delivered event. */
  public AppendRequest reactingTo(Reaction to) {
    return new AppendRequest(
        events, conditions, identity, deadline, recorded, Optional.of(to), timers, shares);
  }

  /** Returns an empty builder. */
  public static Builder builder() {
    return new Builder();
  }

  /** How retries of an append are deduplicated. */
  public sealed interface Identity permits Automatic, Explicit, None, Origin {}

  /** The client generates a random append id. This is the default. */
  public enum Automatic implements Identity {
    /** The singleton. */
    INSTANCE
  }

  /**
   * The caller's own append id.
   *
   * @param appendId the append id
   */
  public record Explicit(AppendId appendId) implements Identity {
    public Explicit {
      Objects.requireNonNull(appendId, "appendId");
    }
  }

  /** No append id: the append commits at most once, and a lost result cannot be recovered. */
  public enum None implements Identity {
    /** The singleton. */
    INSTANCE
  }

  /** Builds an {@link AppendRequest}. Not thread-safe. */
  public static final class Builder {
    private final List<NewEvent> events = new ArrayList<>();
    private final List<Condition> conditions = new ArrayList<>();
    private final List<Timer> timers = new ArrayList<>();
    private final List<Share> shares = new ArrayList<>();
    private Identity identity = Automatic.INSTANCE;
    private Optional<Duration> deadline = Optional.empty();
    private Optional<Instant> recorded = Optional.empty();

    private Builder() {}

    /** Adds an event. */
    public Builder event(NewEvent event) {
      events.add(Objects.requireNonNull(event, "event"));
      return this;
    }

    /** Adds events. */
    public Builder events(NewEvent... events) {
      return events(List.of(events));
    }

    /** Adds events. */
    public Builder events(Collection<NewEvent> events) {
      this.events.addAll(events);
      return this;
    }

    /** Sets or cancels a timer. */
    public Builder timer(Timer timer) {
      timers.add(Objects.requireNonNull(timer, "timer"));
      return this;
    }

    /** Gives, changes or withdraws a share. */
    public Builder share(Share share) {
      shares.add(Objects.requireNonNull(share, "share"));
      return this;
    }

    /** Adds a condition. */
    public Builder condition(Condition condition) {
      conditions.add(Objects.requireNonNull(condition, "condition"));
      return this;
    }

    /** Adds conditions. */
    public Builder conditions(Collection<? extends Condition> conditions) {
      this.conditions.addAll(conditions);
      return this;
    }

    /** Adds the condition that a source has exactly this version; 0 = it does not exist. */
    public Builder expectVersion(String source, long version) {
      return condition(ExpectedVersion.exactly(source, version));
    }

    /** Adds the condition that nothing matching exists at a position greater than {@code after}. */
    public Builder scope(Filter filter, long after) {
      return condition(new ConcurrencyScope(filter, after));
    }

    /** Sets the caller's own append id. */
    public Builder appendId(AppendId appendId) {
      this.identity = new Explicit(appendId);
      return this;
    }

    /**
     * Makes the append a run of local-first events, deduplicated by their sequence numbers in a
     * client's buffer instead of by an append id.
     */
    public Builder origin(Origin origin) {
      this.identity = Objects.requireNonNull(origin, "origin");
      return this;
    }

    /**
     * Sends the append without an append id, and so only once, unless a move of its log or the
     * orderly end of its stream keeps it from being appended. If the response is lost, the append
     * fails with {@link OutcomeUnknownException}.
     */
    public Builder withoutAppendId() {
      this.identity = None.INSTANCE;
      return this;
    }

    /** Sets the timeout, including retries. Must be positive. */
    public Builder deadline(Duration deadline) {
      this.deadline = Optional.of(Durations.requirePositive(deadline, "deadline"));
      return this;
    }

    /**
     * Sets the original recorded time of events copied from another log. It must be neither before
     * this log's newest event nor in the future, so copy whole logs, in order, into empty ones.
     * Requires {@link ClusterDescription#formatLevel()} 2.
     */
    public Builder recorded(Instant recorded) {
      this.recorded = Optional.of(recorded);
      return this;
    }

    /**
     * Builds the request.
     *
     * @throws IllegalArgumentException if it has both an origin and conditions, or a timer without
     *     a source or with an event that is not a {@link NewEvent}
     */
    public AppendRequest build() {
      return new AppendRequest(
          events, conditions, identity, deadline, recorded, Optional.empty(), timers, shares);
    }
  }
}
