package io.varve.client.commands;

import io.varve.client.ConcurrencyScope;
import io.varve.client.EventStream;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.ShareCheck;
import io.varve.client.SourceState;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.AggregateState;
import io.varve.client.internal.aggregates.ActiveDecision;
import io.varve.client.internal.aggregates.DecisionStates;
import io.varve.client.internal.aggregates.FilterLoader;
import io.varve.client.internal.aggregates.StateCache;
import io.varve.client.internal.aggregates.StateLoader;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.WarningPerClass;
import io.varve.sources.SystemSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Reads committed and pending events, and records each read as a condition. */
final class LogDecision extends ActiveDecision implements Decision {

  private static final WarningPerClass OTHER_LOG =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} goes to the log '{}', but loads a state from '{}', which adds no condition. To load from the command's log, use its Decision, or the Commands that handle() can take as a parameter");

  private final Class<?> command;
  private final UnitOfWork unit;
  private final ConditionSet checks;
  private final List<NewEvent> decided;
  private final Thread thread = Thread.currentThread();
  private final Set<String> sourcesRead = new HashSet<>();
  private final List<ReadChecks.Unmatched> unmatched = new ArrayList<>();
  private final List<Consumer<@Nullable Object>> mutationChecks = new ArrayList<>();
  private volatile boolean over;

  /**
   * Creates a decision for one {@code handle()} call.
   *
   * @param decided the pending append's events; grows as nested commands join
   */
  LogDecision(Class<?> command, UnitOfWork unit, ConditionSet checks, List<NewEvent> decided) {
    super(unit.client());
    this.command = command;
    this.unit = unit;
    this.checks = checks;
    this.decided = decided;
  }

  /** Returns the pending append of the command that this thread is handling, if any. */
  static Optional<UnitOfWork> activeUnit() {
    return current().map(decision -> ((LogDecision) decision).unit);
  }

  @Override
  public <S> S load(Aggregate<S> aggregate, EventSourceId source) {
    return join(
            unit.loaders().of(aggregate, client),
            Objects.requireNonNull(source.value(), "source.value()"))
        .state();
  }

  @Override
  public <S> S load(Aggregate<S> aggregate, Filter filter) {
    return join(unit.loaders().of(aggregate, client), filter);
  }

  @Override
  protected <S> AggregateState<S> join(StateLoader<S> states, String source) {
    requireActive();
    sourcesRead.add(source);
    AggregateState<S> committed =
        unit.states().load(states, source, unit.startLoad(), states.provable()).state();
    checks.version(source, committed.version());
    List<NewEvent> pending = decidedOf(source);
    return new AggregateState<>(
        source,
        handOut(states, committed.state(), committed.version(), pending),
        committed.version() + pending.size(),
        committed.position());
  }

  @Override
  protected <S> S join(StateLoader<S> states, Filter requested) {
    requireActive();
    var _ = unit.startLoad();
    FilterLoader<S> loader = new FilterLoader<>(states, requested);
    Filter filter = loader.filter();
    noteRead(filter);
    StateCache.FilterEntry<S> committed = unit.states().load(loader);
    if (!committed.matched()) {
      unmatched.add(new ReadChecks.Unmatched(requested, states.fold()));
    }
    addScope(filter, committed.head());
    return handOut(states, committed.state(), -1, decidedOf(filter));
  }

  /** Adds the pending events, and watches whether the command changes a state that is cached. */
  private <S> S handOut(StateLoader<S> states, S committed, long version, List<NewEvent> pending) {
    S state = DecisionStates.foldNew(states, committed, version, pending);
    mutationChecks.add(states.guard().watch(state, command));
    return state;
  }

  @Override
  protected void loadedFrom(String log) {
    OTHER_LOG.warn(command, Printable.line(client.logName()), Printable.line(log));
  }

  @Override
  public long version(EventSourceId source) {
    requireActive();
    String name = noteRead(source);
    long version = committedVersion(name);
    checks.version(name, version);
    return version + decidedOf(name).size();
  }

  @Override
  public boolean exists(EventSourceId source) {
    requireActive();
    String name = noteRead(source);
    boolean exists = committedVersion(name) > 0;
    checks.existence(name, exists);
    return exists || !decidedOf(name).isEmpty();
  }

  private long committedVersion(String source) {
    SourceState now = client.source(source);
    unit.states().countRead();
    long until = unit.states().position();
    if (now.lastPosition() <= until) {
      return now.version();
    }
    try (EventStream later =
        client.read(
            ReadOptions.builder().source(source).fromPosition(until + 1).limit(1).build())) {
      return later.stream().findFirst().map(next -> next.version() - 1).orElse(now.version());
    }
  }

  private void addScope(Filter filter, long head) {
    checks.scope(filter, head);
    if (head == 0 && filter.hasFields()) {
      // A scope after position 0 does not conflict with the drop of an index.
      checks.version(SystemSource.INDEXES.source(), 0);
    }
  }

  @Override
  public Share.Access sharedAccess(List<Share.Holder> caller, String source) {
    requireActive();
    ShareCheck check = client.checkShare(caller, source);
    check
        .conditions()
        .forEach(condition ->
            checks.version(
                condition.source(), ((ExpectedVersion.Exactly) condition.expected()).version()));
    return check.access();
  }

  private List<NewEvent> decidedOf(String source) {
    return decided.stream().filter(event -> event.source().equals(source)).toList();
  }

  private List<NewEvent> decidedOf(Filter filter) {
    if (decided.isEmpty()) {
      return List.of();
    }
    return filter.hasFields()
        ? client.indexes().match(filter, decided).matching().stream().map(decided::get).toList()
        : decided.stream()
            .filter(event -> filter.matches(event.recordedAt(0, 0, Instant.EPOCH)))
            .toList();
  }

  /** Called when {@code handle()} returns, since later reads could not be checked. */
  void end() {
    over = true;
    mutationChecks.forEach(check -> check.accept(null));
  }

  /** The sources that reads have named, also in filters. */
  Set<String> sourcesRead() {
    return sourcesRead;
  }

  /** The filters that have matched no committed event. */
  List<ReadChecks.Unmatched> unmatched() {
    return unmatched;
  }

  private String noteRead(EventSourceId source) {
    String name = Objects.requireNonNull(source.value(), "source.value()");
    sourcesRead.add(name);
    return name;
  }

  private void noteRead(Filter filter) {
    var _ = new ConcurrencyScope(filter, 0); // refuses what cannot be checked
    filter.anyOf().stream()
        .map(FilterItem::source)
        .filter(source -> !source.isEmpty())
        .forEach(sourcesRead::add);
  }

  private void requireActive() {
    if (over) {
      throw new IllegalStateException(
          "command " + command.getName() + ": its Decision was used after handle() had returned");
    }
    if (Thread.currentThread() != thread) {
      throw new IllegalStateException(
          "command "
              + command.getName()
              + ": its Decision was used by a thread other than the one that runs handle()");
    }
  }
}
