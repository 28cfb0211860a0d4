package io.varve.client.commands;

import io.varve.client.ConcurrencyScope;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.EventsGoneException;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.ShareCheck;
import io.varve.client.VarveClient;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.text.Printable;
import io.varve.client.text.WarningPerClass;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.slf4j.LoggerFactory;

/** Reads committed and pending events, and records each read as a condition. */
final class LogDecision implements Decision {

  private static final WarningPerClass UNREGISTERED =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} has read an event of the unregistered type '{}', which it cannot decode: add its class to the builder's eventTypes, or declare the type with EventTypes.ignoring");

  private static final String NARROW =
      ". An expired event may have matched the filter: it had a tag of the same name or a value in the index, or it expired before the index was ready or format level 8 was active"
          + ". To narrow the filter, add its event types, source type or source";

  private final Class<?> command;
  private final VarveClient client;
  private final EventCodec codec;
  private final ConditionSet checks;
  private final List<NewEvent> decided;
  private final Thread thread = Thread.currentThread();
  private final AtomicBoolean over;
  private final Set<String> sourcesRead;
  private final List<FilterItem> unmatched;
  private final boolean includesGone;

  /**
   * Creates a decision for one {@code handle()} call.
   *
   * @param decided the pending append's events; grows as nested commands join
   */
  LogDecision(
      Class<?> command,
      VarveClient client,
      EventCodec codec,
      ConditionSet checks,
      List<NewEvent> decided) {
    this.decided = decided;
    this.command = command;
    this.client = client;
    this.codec = codec;
    this.checks = checks;
    this.over = new AtomicBoolean();
    this.sourcesRead = new HashSet<>();
    this.unmatched = new ArrayList<>();
    this.includesGone = false;
  }

  private LogDecision(LogDecision strict) {
    this.decided = strict.decided;
    this.command = strict.command;
    this.client = strict.client;
    this.codec = strict.codec;
    this.checks = strict.checks;
    this.over = strict.over;
    this.sourcesRead = strict.sourcesRead;
    this.unmatched = strict.unmatched;
    this.includesGone = true;
  }

  @Override
  public Decision includingGone() {
    requireActive();
    return new LogDecision(this);
  }

  private DecodedEvent decode(Event event) {
    if (!includesGone && (event.isErased() || event.isMissing())) {
      throw new EventsGoneException(
          event,
          "command "
              + command.getName()
              + " would decide on an incomplete history; to allow that, read with includingGone()"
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
  public long version(EventSourceId source) {
    requireActive();
    String name = noteRead(source);
    long version = client.version(name);
    checks.version(name, version);
    return version + decidedOf(name).size();
  }

  @Override
  public boolean exists(EventSourceId source) {
    requireActive();
    String name = noteRead(source);
    boolean exists = client.version(name) > 0;
    checks.existence(name, exists);
    return exists || !decidedOf(name).isEmpty();
  }

  @Override
  public List<DecodedEvent> events(EventSourceId source) {
    return foldSource(source, new ArrayList<>(), this::add);
  }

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
              + " events, and there are more: use fold, or a narrower filter");
    }
    events.add(event);
    return events;
  }

  @Override
  public <S> S fold(
      EventSourceId source,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step) {
    return FoldCheck.OF_COMMAND
        .get(command)
        .fold(over, initial, step, checked -> foldSource(source, initial, checked));
  }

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
        version = event.version();
        state = step.apply(state, decode(event));
      }
    }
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
    ConcurrencyScope unused = new ConcurrencyScope(filter, 0); // refuses what cannot be checked
    filter.anyOf().stream()
        .map(FilterItem::source)
        .filter(source -> !source.isEmpty())
        .forEach(sourcesRead::add);
    S state = initial;
    long head;
    boolean matched = false;
    try (EventStream events =
        client.read(ReadOptions.builder().filter(filter).tellMissing().build())) {
      for (Event event : events) {
        state = step.apply(state, decode(event));
        matched = true;
      }
      head = events.head();
    }
    if (!matched) {
      unmatched.addAll(requested.anyOf());
    }
    checks.scope(filter, head);
    if (head == 0 && filter.hasFields()) {
      // A scope after position 0 does not conflict with the drop of an index.
      checks.version(SystemSource.INDEXES.source(), 0);
    }
    for (NewEvent next : decidedOf(filter)) {
      // Leave the version 0: reading it would make the whole source a condition.
      state = step.apply(state, codec.decodeOrThrow(next.recordedAt(0, 0, Instant.now())));
    }
    return state;
  }

  @Override
  public Share.Access sharedAccess(List<Share.Holder> caller, String source) {
    requireActive();
    ShareCheck check = client.checkShare(caller, source);
    check
        .conditions()
        .forEach(
            condition ->
                checks.version(
                    condition.source(),
                    ((ExpectedVersion.Exactly) condition.expected()).version()));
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
  }

  /** The sources that reads have named, also in filters. */
  Set<String> sourcesRead() {
    return sourcesRead;
  }

  /** The items of the filters that have matched no committed event. */
  List<FilterItem> unmatched() {
    return unmatched;
  }

  private String noteRead(EventSourceId source) {
    String name = Objects.requireNonNull(source.value(), "source.value()");
    sourcesRead.add(name);
    return name;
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
