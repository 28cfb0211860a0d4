package io.varve.client.readmodels;

import io.varve.client.Filter;
import io.varve.client.projections.ErasureHandler;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.TransactionalWork;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;

/**
 * The definition of a read model: handlers that write SQL tables in the transaction of their
 * checkpoint, and so apply each event exactly once. A {@link ReadModelRunner} runs it. An event of
 * an unknown type is left to a newer release. Immutable; thread-safe if its handlers are.
 */
public final class ReadModel {
  final Projection<Connection> projection;
  final JdbcCheckpointStore store;
  final Optional<TransactionalWork<? super Connection>> onReset;
  final Optional<TransactionalWork<? super Connection>> onSwitchOver;

  /** Whether this generation is built beside the live one. */
  final boolean hasOwnTables;

  final boolean resetsBeforeSwitchOver;
  final boolean parks;
  final boolean skipsExpired;
  final Optional<UUID> rebuildForLog;
  final boolean resetsAtStartup;
  final boolean waitsAtStartup;
  final Duration awaitTimeout;

  private ReadModel(Builder builder, Projection<Connection> projection) {
    this.projection = projection;
    this.store = builder.store;
    this.onReset = builder.onReset;
    this.onSwitchOver = builder.onSwitchOver;
    this.hasOwnTables = builder.ownTablesSince == projection.generation();
    this.resetsBeforeSwitchOver = builder.resetsBeforeSwitchOver;
    this.parks = builder.parks;
    this.skipsExpired = builder.skipsExpired;
    this.rebuildForLog = builder.rebuildForLog;
    this.resetsAtStartup = builder.resetsAtStartup;
    this.waitsAtStartup = builder.waitsAtStartup;
    this.awaitTimeout = builder.awaitTimeout;
  }

  /**
   * Returns a builder. The runner creates the checkpoint tables in the database if they are
   * missing.
   *
   * @param name 1 to 100 letters, digits, {@code .}, {@code _} and {@code -}; unique in the
   *     database
   */
  public static Builder builder(String name, DataSource database) {
    return builder(name, JdbcCheckpointStore.of(Objects.requireNonNull(database, "database")));
  }

  /** Like {@link #builder(String, DataSource)}, for a store with a framework's transactions. */
  public static Builder builder(String name, JdbcCheckpointStore store) {
    return new Builder(name, store);
  }

  /** Returns the name of its checkpoint. */
  public String name() {
    return projection.name();
  }

  @Override
  public String toString() {
    return projection.toString();
  }

  /**
   * Builds a {@link ReadModel}. Not thread-safe. A setter throws {@link IllegalArgumentException}
   * for a value outside its range.
   */
  public static final class Builder {
    private final String name;
    private final JdbcCheckpointStore store;
    private final Projection.Builder<Connection> projection;
    private final List<Class<?>> classes = new ArrayList<>();
    private final List<String> ignored = new ArrayList<>();
    private final List<Consumer<TypedHandlers.Builder<Connection>>> handlers = new ArrayList<>();
    private EventCodec codec = EventCodec.json(EventTypes.none());
    private boolean hasSources;
    private Optional<TransactionalWork<? super Connection>> onReset = Optional.empty();
    private Optional<TransactionalWork<? super Connection>> onSwitchOver = Optional.empty();
    private int ownTablesSince;
    private boolean resetsBeforeSwitchOver;
    private boolean parks = true;
    private boolean skipsExpired;
    private Optional<UUID> rebuildForLog = Optional.empty();
    private boolean resetsAtStartup;
    private boolean waitsAtStartup = true;
    private Duration awaitTimeout = Duration.ofSeconds(10);

    private Builder(String name, JdbcCheckpointStore store) {
      this.name = name;
      this.store = store;
      this.projection = Projection.builder(name, store).partitions(1);
    }

    /**
     * Sets up to 16 prefixes of the sources whose events it gets, such as {@code order/}; none for
     * all sources. Required, and fixed for a generation.
     */
    public Builder sources(String... prefixes) {
      projection.filter(new Filter(List.of(), Optional.of(List.of()), List.of(prefixes)));
      hasSources = true;
      return this;
    }

    /**
     * Adds the handler of an event class, or of a sealed type. An event goes to the handler of its
     * most specific type. The handler must write on the connection that it gets, and must not
     * commit, roll back or close it.
     */
    public <E> Builder on(
        Class<E> type, TypedHandlers.InTransaction<? super E, ? super Connection> handler) {
      Objects.requireNonNull(handler, "handler");
      handlers.add(typed -> typed.on(type, handler));
      return events(type);
    }

    /** Adds event classes or sealed types that it knows. Those without a handler are skipped. */
    public Builder events(Class<?>... types) {
      classes.addAll(List.of(types));
      return this;
    }

    /**
     * Adds the names of unknown types that it skips, instead of leaving them to a newer release.
     */
    public Builder ignoring(String... types) {
      ignored.addAll(List.of(types));
      return this;
    }

    /** Sets the codec, as for upcasters. It knows that codec's types too. Default: JSON. */
    public Builder codec(EventCodec codec) {
      this.codec = Objects.requireNonNull(codec, "codec");
      return this;
    }

    /** Sets the handler that deletes the copies of erased events. Default: a warning. */
    public Builder onErased(ErasureHandler<? super Connection> handler) {
      projection.onErased(handler);
      return this;
    }

    /**
     * Sets the work that empties the tables. It runs in one instance whenever the read model starts
     * from the first event in place: at its first start, for a new generation, and after a restore.
     * Without it, the first start warns, and the others are refused.
     */
    public Builder onReset(TransactionalWork<? super Connection> empty) {
      this.onReset = Optional.of(empty);
      return this;
    }

    /**
     * Sets whether the source of an event that keeps failing is parked, while others continue. Its
     * events are then applied after later ones, so park only if no handler uses another source's
     * rows. With false, the read model stops at the event, retries it, and reports {@linkplain
     * ReadModelRunner#blockedBy why}. Default: true.
     */
    public Builder park(boolean park) {
      this.parks = park;
      return this;
    }

    /** Sets the generation; at least 1, default 1. Raise it to rebuild the tables. */
    public Builder generation(int generation) {
      projection.generation(generation);
      return this;
    }

    /**
     * Declares that a generation has tables of its own, and is built while the live one keeps
     * running. Later generations rebuild those tables in place.
     *
     * @param generation at least 1, and at most this read model's
     * @param pointViews points the readers' views to the tables, in the transaction that makes the
     *     generation live. It must be repeatable, because it also runs after each reset in place
     */
    public Builder onSwitchOver(int generation, TransactionalWork<? super Connection> pointViews) {
      if (generation < 1) {
        throw new IllegalArgumentException("generation must be at least 1: " + generation);
      }
      this.ownTablesSince = generation;
      this.onSwitchOver = Optional.of(pointViews);
      return this;
    }

    /**
     * Sets whether {@link #onReset} also runs before a generation is built in tables of its own,
     * which a rollback or an aborted rebuild may have left filled. It must then empty only those
     * tables. Default: false.
     */
    public Builder resetBeforeSwitchOver(boolean reset) {
      this.resetsBeforeSwitchOver = reset;
      return this;
    }

    /**
     * Sets how many threads, in all instances, apply events: 1 to 64, default 1, fixed for a
     * generation. With more than one, only the events of a source stay in order.
     */
    public Builder partitions(int partitions) {
      projection.partitions(partitions);
      return this;
    }

    /**
     * Sets whether to continue past events that expired before they were applied. Default: false.
     */
    public Builder skipExpired(boolean skip) {
      this.skipsExpired = skip;
      return this;
    }

    /**
     * Allows a rebuild in place for the log with this identity, if the checkpoint belongs to
     * another log, as after a restore. It can stay set. Default: the start is refused.
     */
    public Builder rebuildForLog(UUID identity) {
      this.rebuildForLog = Optional.of(identity);
      return this;
    }

    /** Sets whether a runner's first start empties the tables, for development. Default: false. */
    public Builder resetAtStartup(boolean reset) {
      this.resetsAtStartup = reset;
      return this;
    }

    /** Sets whether a start waits until the read model has caught up and is live. Default: true. */
    public Builder waitAtStartup(boolean wait) {
      this.waitsAtStartup = wait;
      return this;
    }

    /** Sets the timeout of {@link ReadModelRunner#await}; not negative, default 10 seconds. */
    public Builder awaitTimeout(Duration timeout) {
      if (timeout.isNegative()) {
        throw new IllegalArgumentException("awaitTimeout must not be negative: " + timeout);
      }
      this.awaitTimeout = timeout;
      return this;
    }

    /** See {@link Projection.Builder#lease}. */
    public Builder lease(Duration lease) {
      projection.lease(lease);
      return this;
    }

    /** See {@link Projection.Builder#batchEvents}. */
    public Builder batchEvents(int batchEvents) {
      projection.batchEvents(batchEvents);
      return this;
    }

    /** See {@link Projection.Builder#handlerTimeout}. */
    public Builder handlerTimeout(Duration handlerTimeout) {
      projection.handlerTimeout(handlerTimeout);
      return this;
    }

    /**
     * Builds the read model.
     *
     * @throws IllegalStateException if it lacks sources or handlers, or its settings contradict
     *     each other
     * @throws IllegalArgumentException if a handler's class is no event, is upcast, or has two
     *     handlers
     */
    public ReadModel build() {
      require(hasSources, "has no sources: call sources(…) with their prefixes");
      require(!handlers.isEmpty(), "has no handler: call on(…)");
      require(
          !resetsBeforeSwitchOver || (onReset.isPresent() && onSwitchOver.isPresent()),
          "resets before its switch-over, and so needs both onReset and onSwitchOver");
      Projection.Builder<Connection> settings =
          projection.handler(typedHandlers()).build().toBuilder();
      if (!parks) {
        settings.maxParkedSources(0);
      }
      if (skipsExpired) {
        settings.onMissing(
            gap ->
                LoggerFactory.getLogger(ReadModel.class)
                    .info(
                        "Read model {} skips expired events up to position {}",
                        name,
                        gap.position()));
      }
      Projection<Connection> built = settings.build();
      require(
          ownTablesSince <= built.generation(),
          "has an onSwitchOver for a later generation than its own: raise that too");
      return new ReadModel(this, built);
    }

    private TypedHandlers<Connection> typedHandlers() {
      EventTypes types = codec.types().ignoring(ignored.toArray(String[]::new));
      for (Class<?> type : classes) {
        types = types.with(type);
      }
      var typed = TypedHandlers.<Connection>builder(codec.withTypes(types)).deferUnknownTypes();
      handlers.forEach(handler -> handler.accept(typed));
      return typed.build();
    }

    private void require(boolean holds, String otherwise) {
      if (!holds) {
        throw new IllegalStateException("the read model '" + name + "' " + otherwise);
      }
    }
  }
}
