package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.OverloadedException;
import io.varve.client.Reaction;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Executes commands: asks a command's {@code handle()} for events and appends them, all or none,
 * under the concurrency scope that the command declares. Immutable and thread-safe; the {@code
 * with…} methods give another one that shares everything but that setting.
 *
 * <p><b>What {@code handle()} may return</b>: nothing ({@code void}); an event; an {@code
 * Optional}, {@code Iterable}, {@code Stream} or array of what it may return; {@link
 * EventForEventSourceId}, to name an event's source; {@link Handled}, to name the source of
 * several; {@link io.varve.client.serialization.EventWith}, to give an event a key, tags or
 * metadata; a {@link Rejection}. All events of one command are one atomic append, in the order
 * returned.
 *
 * <p><b>The event source</b> is the first of these that applies: the one returned with the event;
 * {@link CanProvideEventSourceId}; the component that is an {@link EventSourceId} (of several, the
 * one annotated with {@link Key}); the component annotated with {@link Key}; a new one.
 *
 * <p><b>The check.</b> Tags flagged with {@code concurrency = true} make one scope: no event that
 * carries all of them may have landed since a position that was taken before {@code handle()} ran
 * ({@link Boundary}). The source is not part of it, unless {@link Command#sourceConcurrency}. What
 * {@code handle(Decision)} reads through its {@link Decision} is checked too. Without flags and
 * reads nothing is checked.
 *
 * <p><b>Commands in commands.</b> A command that is executed by the {@code handle()} of another, on
 * the same thread, joins its append ({@link CommandResult.Joined}): its events come before the
 * outer one's, its checks are made too, and later reads through a {@link Decision} see its events.
 * If it is rejected or fails, its events are left out (what it checks stays), and the outer one
 * decides. At most 32 deep.
 *
 * <p><b>Threads.</b> {@link #execute} runs {@code handle()} on the caller's thread, {@link
 * #executeAsync} on the executor; where that is a worker of a {@link
 * java.util.concurrent.ForkJoinPool}, on one of the threads that are the builder's default executor
 * instead, while it waits. The thread's work is that of the command while it runs: what {@code
 * handle()} does on other threads does not join.
 *
 * <p><b>Errors.</b> A wrong declaration is a {@link CommandDeclarationException}, always before
 * anything is done; {@link CommandFailedException} and whatever {@code handle()} throws mean that
 * nothing was appended; else {@link io.varve.client.VarveException}s, as of the client's appends
 * and reads.
 */
public final class Commands {

  private final Core core;
  private final Boundary boundary;
  private final RetryPolicy retry;
  private final Optional<Reaction> reaction;
  private final Optional<Conclusion> conclusion;
  private final CommandExecution blocking;
  private final AsyncCommandExecution async;

  /** State shared by derived {@code Commands} instances. */
  private static final class Core {
    final VarveClient client;
    final EventCodec codec;
    final CommandThreads threads;
    final Supplier<? extends EventSourceId> newSource;
    final ClassValue<CommandModel> models;
    final boolean committedOnly;

    Core(Builder builder) {
      this.client = builder.client;
      this.codec = builder.codec;
      this.threads = new CommandThreads(builder.executor);
      this.newSource = builder.newSource;
      this.committedOnly = builder.committedOnly;
      EventTypes types = codec.types();
      this.models =
          new ClassValue<>() {
            @Override
            protected CommandModel computeValue(Class<?> type) {
              return new CommandModel(type, types);
            }
          };
    }
  }

  private Commands(
      Core core,
      Boundary boundary,
      RetryPolicy retry,
      Optional<Reaction> reaction,
      Optional<Conclusion> conclusion) {
    this.conclusion = conclusion;
    this.reaction = reaction;
    this.core = core;
    this.boundary = boundary;
    this.retry = retry;
    BoundaryPosition position = new BoundaryPosition(core.client, boundary, core.threads);
    DecisionMaker decisions =
        new DecisionMaker(
            core.client, core.codec, core.newSource, position, core.committedOnly, conclusion);
    this.blocking = new CommandExecution(core.client, position, decisions, retry, reaction);
    this.async =
        new AsyncCommandExecution(core.client, position, decisions, core.threads, retry, reaction);
  }

  /** Commands of a client's log, with the defaults stated at each setting of the builder. */
  public static Commands of(VarveClient client) {
    return builder(client).build();
  }

  /** Starts with the defaults. */
  public static Builder builder(VarveClient client) {
    return new Builder(client);
  }

  /** The same, with another boundary. */
  public Commands withBoundary(Boundary boundary) {
    return new Commands(
        core, Objects.requireNonNull(boundary, "boundary"), retry, reaction, conclusion);
  }

  /**
   * The same, making the decision again on a concurrency violation: takes the boundary anew, calls
   * {@code handle()} again, on the same command.
   *
   * @param retry how often and how soon; at most 1,000 attempts, whatever it says
   */
  public Commands withRetry(RetryPolicy retry) {
    return new Commands(
        core, boundary, Objects.requireNonNull(retry, "retry"), reaction, conclusion);
  }

  /**
   * The same for one command that reacts to a delivered event, and so lands once. If a reaction has
   * landed before, the result is {@link CommandResult.Appended#replayed} and has no positions.
   */
  public Commands reactingTo(Reaction to) {
    return new Commands(core, boundary, retry, Optional.of(to), conclusion);
  }

  /**
   * The same, appending what a conclusion makes of each decision, also of one that rejects. So the
   * result is never {@link CommandResult.Rejected}.
   */
  public Commands concluding(Conclusion last) {
    return new Commands(core, boundary, retry, reaction, Optional.of(last));
  }

  /** The client of the log that commands are appended to. */
  public VarveClient client() {
    return core.client;
  }

  /**
   * Looks at command types now rather than when they are first executed: for a program's start, or
   * a test.
   *
   * @throws CommandDeclarationException if one of them is declared wrongly
   */
  public Commands declare(Class<?>... commands) {
    for (Class<?> command : commands) {
      CommandModel unused = core.models.get(command);
    }
    return this;
  }

  /** Executes a command, {@code handle()} on this thread, and waits for the result. */
  public CommandResult execute(Object command) {
    return blocking.execute(model(command), command, Optional.empty());
  }

  /**
   * Executes a command at most once, however often it is called with this append id: if the append
   * has landed before, that is the result, and {@code handle()} is not asked. The log remembers an
   * append id for a million positions, unless founded otherwise.
   *
   * @param appendId from {@link VarveClient#newAppendId()}, stored before the first attempt
   */
  public CommandResult execute(Object command, AppendId appendId) {
    return blocking.execute(model(command), command, Optional.of(appendId));
  }

  /**
   * Executes a command, {@code handle()} on the executor. Within a {@code handle()} it is run at
   * once, on this thread, and joins. Fails with {@link OverloadedException} if the executor takes
   * no more.
   */
  public CompletableFuture<CommandResult> executeAsync(Object command) {
    return executeAsync(command, Optional.empty());
  }

  /** Executes a command at most once, as {@link #execute(Object, AppendId)} does. */
  public CompletableFuture<CommandResult> executeAsync(Object command, AppendId appendId) {
    return executeAsync(command, Optional.of(appendId));
  }

  private CompletableFuture<CommandResult> executeAsync(
      Object command, Optional<AppendId> appendId) {
    try {
      return async.execute(model(command), command, appendId);
    } catch (Throwable failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  private CommandModel model(Object command) {
    return core.models.get(command.getClass());
  }

  /** Configures {@link Commands}. Not thread-safe. */
  public static final class Builder {
    private final VarveClient client;
    private EventCodec codec = EventCodec.json(EventTypes.none());
    private Boundary boundary = Boundary.fresh();
    private RetryPolicy retry = RetryPolicy.none();
    private Optional<Executor> executor = Optional.empty();
    private Supplier<? extends EventSourceId> newSource = EventSourceId::random;
    private boolean committedOnly;

    private Builder(VarveClient client) {
      this.client = Objects.requireNonNull(client, "client");
    }

    /**
     * How events are written, and read by {@link Decision}. Default: JSON, with no class
     * registered, so that decisions see raw events.
     */
    public Builder codec(EventCodec codec) {
      this.codec = Objects.requireNonNull(codec, "codec");
      return this;
    }

    /** The event types that {@link Decision} reads as objects; as JSON. */
    public Builder eventTypes(EventTypes types) {
      return codec(EventCodec.json(types));
    }

    /** Where the boundary's position comes from. Default {@link Boundary#fresh()}. */
    public Builder boundary(Boundary boundary) {
      this.boundary = Objects.requireNonNull(boundary, "boundary");
      return this;
    }

    /**
     * Whether and how a decision is made again after a concurrency violation. Default {@link
     * RetryPolicy#none()}: not. See {@link Commands#withRetry}.
     */
    public Builder retry(RetryPolicy retry) {
      this.retry = Objects.requireNonNull(retry, "retry");
      return this;
    }

    /**
     * Where {@link Commands#executeAsync} runs {@code handle()}, which may block there. Default: 16
     * daemon threads shared by the process, with room for 16,384 more commands to wait.
     */
    public Builder executor(Executor executor) {
      this.executor = Optional.of(executor);
      return this;
    }

    /** Makes a new event source where a command names none. Default: random UUIDs. */
    public Builder newEventSourceIds(Supplier<? extends EventSourceId> supplier) {
      this.newSource = Objects.requireNonNull(supplier, "supplier");
      return this;
    }

    /**
     * Whether a {@link Decision} sees only what is in the log, and not what earlier commands of the
     * same append have decided: for commands that keep account of that themselves. Default false.
     */
    public Builder readCommittedOnly(boolean committedOnly) {
      this.committedOnly = committedOnly;
      return this;
    }

    /** The commands. */
    public Commands build() {
      return new Commands(new Core(this), boundary, retry, Optional.empty(), Optional.empty());
    }
  }
}
