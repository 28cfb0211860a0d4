package io.varve.client.commands;

import io.varve.client.ConcurrencyScope;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.EventsGoneException;
import io.varve.client.ExpectedVersion;
import io.varve.client.FieldErasureNotice;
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
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Reads committed and pending events, and records each read as a condition. */
final class LogDecision extends ActiveDecision implements Decision {

  private static final WarningPerClass UNREGISTERED =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} has read an event of the unregistered type '{}', which it cannot decode: add its class to the builder's eventTypes, or declare the type with EventTypes.ignoring");

  private static final WarningPerClass MISSED_GENERATION =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class), "The command {} may miss events: {}");

  private static final WarningPerClass BYPASSED =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} calls Aggregates.load, which adds no condition to its append, so that two commands can decide on the same state: use decision.load");

  private static final WarningPerClass OTHER_LOG =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} goes to the log '{}', but loads a state from '{}', which adds no condition. To load from the command's log, use its Decision, or the Commands that handle() can take as a parameter");

  private static final String NARROW =
      ". An expired event may have matched the filter: it had a tag of the same name or a value in the index, or it expired before the index was ready or format level 8 was active"
          + ". To narrow the filter, add its event types, source type or source";

  private final CommandModel model;
  private final Class<?> command;
  private final UnitOfWork unit;
  private final EventCodec codec;
  private final ConditionSet checks;
  private final List<NewEvent> decided;
  private final Thread thread = Thread.currentThread();
  private final AtomicBoolean over;
  private final Set<String> sourcesRead;
  private final List<ReadChecks.Unmatched> unmatched;
  private final List<Consumer<@Nullable Object>> mutationChecks;
  private final boolean includesGone;

  /**
   * Creates a decision for one {@code handle()} call.
   *
   * @param decided the pending append's events; grows as nested commands join
   */
  LogDecision(
      CommandModel model,
      UnitOfWork unit,
      EventCodec codec,
      ConditionSet checks,
      List<NewEvent> decided) {
    super(unit.client());
    this.decided = decided;
    this.model = model;
    this.command = model.type();
    this.unit = unit;
    this.codec = codec;
    this.checks = checks;
    this.over = new AtomicBoolean();
    this.sourcesRead = new HashSet<>();
    this.unmatched = new ArrayList<>();
    this.mutationChecks = new ArrayList<>();
    this.includesGone = false;
  }

  private LogDecision(LogDecision strict) {
    super(strict.client);
    this.decided = strict.decided;
    this.model = strict.model;
    this.command = strict.command;
    this.unit = strict.unit;
    this.codec = strict.codec;
    this.checks = strict.checks;
    this.over = strict.over;
    this.sourcesRead = strict.sourcesRead;
    this.unmatched = strict.unmatched;
    this.mutationChecks = strict.mutationChecks;
    this.includesGone = true;
  }

  /** Returns the pending append of the command that this thread is handling, if any. */
  static Optional<UnitOfWork> activeUnit() {
    return current().map(decision -> ((LogDecision) decision).unit);
  }

  @Deprecated
  @Override
  public Decision includingGone() {
    requireActive();
    return new LogDecision(this);
  }

  /** The events before a field erasure's notice are read with their nulls, so it says nothing. */
  private <S> S foldOne(
      S state, Event event, BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    return FieldErasureNotice.of(event).isPresent() ? state : step.apply(state, decode(event));
  }

  private DecodedEvent decode(Event event) {
    if (!includesGone && (event.isErased() || event.isMissing())) {
      throw new EventsGoneException(
          event,
          "command "
              + command.getName()
              + " would decide on an incomplete history; to allow that, load an aggregate with onErased or onMissing"
              + (event.source().isEmpty() ? NARROW : ""));
    }
    DecodedEvent decoded = codec.decodeOrThrow(event);
    if (decoded instanceof DecodedEvent.Unknown unknown
        && unknown.reason() == DecodedEvent.Reason.TYPE_NOT_REGISTERED
        && !SystemType.isSystem(event.type())
        && !codec.types().ignores(event.type())) {
      UNREGISTERED.warn(command, Printable.line(event.type()));
    }
    return decoded;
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
  public <S> AggregateState<S> join(StateLoader<S> states, String source) {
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
  public <S> S join(StateLoader<S> states, Filter requested) {
    requireActive();
    var _ = unit.startLoad();
    FilterLoader<S> loader = new FilterLoader<>(states, requested);
    Filter filter = loader.filter();
    noteRead(filter);
    StateCache.FilterEntry<S> committed = unit.states().load(loader);
    if (!committed.matched()) {
      unmatched.add(
          new ReadChecks.Unmatched(requested, states.fold().codec().types(), states.fold()::folds));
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
  public boolean isTyped() {
    return model.returnsEffect() || unit.states().hasLoaded();
  }

  /** A declared scope may cover the load. */
  @Override
  public void bypassed() {
    if (!model.scoped()) {
      BYPASSED.warn(command);
    }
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

  @Deprecated
  @Override
  public List<DecodedEvent> events(EventSourceId source) {
    return foldSource(source, new ArrayList<>(), this::add);
  }

  @Deprecated
  @Override
  public List<DecodedEvent> events(Filter filter) {
    return foldFilter(filter, new ArrayList<>(), this::add);
  }

  private List<DecodedEvent> add(List<DecodedEvent> events, DecodedEvent event) {
    if (events.size() == MAX_EVENTS) {
      throw new IllegalStateException(
          "command "
              + command.getName()
              + ": Decision.events returns at most "
              + MAX_EVENTS
              + " events, and there are more: load an aggregate instead");
    }
    events.add(event);
    return events;
  }

  @Deprecated
  @Override
  public <S> S fold(
      EventSourceId source,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    return FoldCheck.OF_COMMAND
        .get(command)
        .fold(over, initial, step, checked -> foldSource(source, initial, checked));
  }

  @Deprecated
  @Override
  public <S> S fold(
      Filter filter, S initial, BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    return FoldCheck.OF_COMMAND
        .get(command)
        .fold(over, initial, step, checked -> foldFilter(filter, initial, checked));
  }

  private <S> S foldSource(
      EventSourceId source,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    requireActive();
    String name = noteRead(source);
    S state = initial;
    long version = 0;
    try (EventStream events =
        client.read(ReadOptions.builder().source(name).tellMissing().build())) {
      for (Event event : events) {
        if (StateLoader.isAfter(event, unit.states().position())) {
          break;
        }
        version = event.version();
        state = foldOne(state, event, step);
      }
    }
    unit.states().countRead();
    checks.version(name, version);
    for (NewEvent event : decidedOf(name)) {
      state = step.apply(state, codec.decodeOrThrow(event.recordedAt(0, ++version, Instant.now())));
    }
    return state;
  }

  private <S> S foldFilter(
      Filter requested, S initial, BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    requireActive();
    Filter filter = codec.types().withFormerNames(requested);
    noteRead(filter);
    codec
        .types()
        .missedBy(filter, Object.class)
        .ifPresent(why -> MISSED_GENERATION.warn(command, why));
    S state = initial;
    long head;
    boolean matched = false;
    try (EventStream events =
        client.read(ReadOptions.builder().filter(filter).tellMissing().build())) {
      for (Event event : events) {
        if (StateLoader.isAfter(event, unit.states().position())) {
          break;
        }
        state = foldOne(state, event, step);
        matched = true;
      }
      head = Math.min(events.head(), unit.states().position());
    }
    unit.states().countRead();
    if (!matched) {
      unmatched.add(new ReadChecks.Unmatched(requested, codec.types(), type -> true));
    }
    addScope(filter, head);
    for (NewEvent next : decidedOf(filter)) {
      // Leave the version 0: reading it would make the whole source a condition.
      state = step.apply(state, codec.decodeOrThrow(next.recordedAt(0, 0, Instant.now())));
    }
    return state;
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
    over.set(true);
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
    if (over.get()) {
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
