package io.varve.statemachine.model;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.FireTimers;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ErasedFields;
import io.varve.proto.v1.Existence;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemType;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Conflict;
import io.varve.statemachine.AppendOutcome.ConflictingEvent;
import io.varve.statemachine.AppendOutcome.FailedCondition;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.AppendOutcome.SourceVersion;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TestRecords;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * The reference model of the log: plain lists of events and committed appends, without an index,
 * cache or store. Where the core and this class differ, one of them is wrong.
 *
 * <p>Refusal messages are empty, since they are not part of the semantics. An expired event stays
 * in the list, and its position is recorded.
 *
 * <p>The rules that a mutant may break are protected methods; see {@link Mutant}.
 */
class LogModel {

  /**
   * Whether deciding a scope took more steps than the log allows. The model does not walk posting
   * lists, so it cannot count; a comparison uses the core's outcome if it is plausible: see {@link
   * Comparison}.
   */
  interface Budget {
    /** No scope is too wide. */
    Budget UNLIMITED = (append, condition) -> false;

    /**
     * Whether the budget of an append ran out at one of its scopes.
     *
     * @param append the append's index in its entry
     * @param condition the scope's index in the append
     */
    boolean exceeded(int append, int condition);
  }

  /**
   * A committed sequence number of a buffer.
   *
   * @param event its event; empty for a void
   * @param position the event's position; 0 for a void
   */
  record Taken(Optional<NewEvent> event, long position) {}

  /** A client's buffer. */
  record Buffer(String clientId, String bufferId) {
    static Buffer of(Origin origin) {
      return new Buffer(origin.getClientId(), origin.getBufferId());
    }
  }

  /**
   * A sequence number in a push.
   *
   * @param event its event; empty for a void
   * @param field its field path in the append
   */
  record Numbered(long number, Optional<NewEvent> event, String field) {}

  /** A committed append that has an id. */
  record Committed(ByteString id, List<NewEvent> events, Appended answer) {}

  private boolean founded;
  private ByteString logIdentity = ByteString.EMPTY;
  private long dedupWindow;
  private final List<StoredEvent> events = new ArrayList<>();
  private final List<Committed> committed = new ArrayList<>();

  /** Each buffer's committed sequence numbers, from 1. */
  private final Map<Buffer, List<Taken>> taken = new LinkedHashMap<>();

  /** The events as committed, before any erasure. */
  private final List<StoredEvent> originals = new ArrayList<>();

  private final NavigableSet<Long> expired = new TreeSet<>();

  /** The positions that expired below level 8, which kept no marks of their labels. */
  private final Set<Long> expiredUnmarked = new HashSet<>();

  private final ModelIndexes indexes = new ModelIndexes(this);
  private ModelChain chain = new ModelChain();
  private int formatLevel = 1;
  private ByteString saltSeed = ByteString.EMPTY;

  /** The log's number in its store, which is part of its salts. */
  int number;

  /** The position of each erasure of an event or its fields. */
  private final List<Long> erasures = new ArrayList<>();

  LogModel() {}

  /** Creates an independent copy of another model. */
  LogModel(LogModel other) {
    founded = other.founded;
    logIdentity = other.logIdentity;
    dedupWindow = other.dedupWindow;
    events.addAll(other.events);
    originals.addAll(other.originals);
    number = other.number;
    erasures.addAll(other.erasures);
    expired.addAll(other.expired);
    expiredUnmarked.addAll(other.expiredUnmarked);
    indexes.copyFrom(other.indexes);
    chain = new ModelChain(other.chain);
    formatLevel = other.formatLevel;
    committed.addAll(other.committed);
    other.taken.forEach((buffer, numbers) -> taken.put(buffer, new ArrayList<>(numbers)));
  }

  /** Applies a command whose scopes are never too wide. One outcome per append. */
  final List<AppendOutcome> apply(Command command) {
    return apply(command, Budget.UNLIMITED);
  }

  /** Applies a command. One outcome per append. */
  List<AppendOutcome> apply(Command command, Budget budget) {
    List<AppendOutcome> outcomes = new ArrayList<>();
    if (command.hasFounding()) {
      formatLevel = founded ? formatLevel : command.getFormat();
      found(command.getFounding());
    } else if (command.hasActivation()) {
      formatLevel = Math.max(formatLevel, command.getFormat());
    } else if (command.getErase().hasFields()) {
      eraseFields(command.getErase());
    } else if (command.hasErase()) {
      erase(command.getErase());
    } else if (command.hasFireTimers()) {
      outcomes.add(fire(command.getFireTimers()));
    } else if (command.hasChangeIndexes()) {
      changeIndexes(command.getChangeIndexes());
    } else if (command.hasExpire()) {
      command
          .getExpire()
          .getStretchesList()
          .forEach(
              one -> LongStream.rangeClosed(one.getFirst(), one.getLast()).forEach(this::expire));
    } else {
      AppendBatch batch = command.getAppendBatch();
      saltSeed = batch.getSaltSeed();
      for (int i = 0; i < batch.getAppendsCount(); i++) {
        Append sent = batch.getAppends(i);
        Append stored = formatLevel < 6 ? sent : ModelTimers.withRecords(sent);
        outcomes.add(
            ModelTimers.withoutRecords(
                stored, append(stored, i, batch.getRecordedMicros(), budget)));
      }
    }
    return outcomes;
  }

  private void found(Founding founding) {
    if (!ignoresFounding()) {
      founded = true;
      logIdentity = founding.getLogIdentity();
      dedupWindow = founding.getDedupWindow();
    }
  }

  /** The log is bootstrapped once; later bootstrap commands are ignored. */
  protected boolean ignoresFounding() {
    return founded;
  }

  private AppendOutcome append(Append append, int index, long stampedMicros, Budget budget) {
    if (!founded) {
      return refused(Refusal.NOT_FOUNDED, "");
    }
    Optional<String> malformed = malformedField(append);
    if (malformed.isPresent()) {
      return refused(Refusal.INVALID_ARGUMENT, malformed.get());
    }
    if (append.hasOrigin()) {
      return uncompared(applyPush(append, recordedTime(stampedMicros)));
    }
    Optional<AppendOutcome> byId = append.hasAppendId() ? decideById(append) : Optional.empty();
    if (byId.isPresent()) {
      return byId.get();
    }
    Optional<AppendOutcome> byConditions = decideByConditions(append, index, budget);
    if (byConditions.isPresent()) {
      return byConditions.get();
    }
    return commit(append, recordedTime(stampedMicros));
  }

  // ---- Field indexes

  private void changeIndexes(ChangeIndexes command) {
    saltSeed = command.getStamped().getSaltSeed();
    indexes
        .apply(command)
        .ifPresent(record ->
            commit(
                Append.newBuilder().addEvents(record).build(),
                recordedTime(command.getStamped().getRecordedMicros())));
  }

  final ModelIndexes indexes() {
    return indexes;
  }

  // ---- Timers

  private Appended fire(FireTimers command) {
    saltSeed = command.getStamped().getSaltSeed();
    long first = head() + 1;
    for (ModelTimers.Pending timer :
        pendingTimers().stream().limit(command.getMaxPerLog()).toList()) {
      if (isDue(timer, command.getDueMicros())) {
        commit(timer.firing(), recordedTime(command.getStamped().getRecordedMicros()));
      }
    }
    return new Appended(first, head(), List.of(), recordedMicros(), false);
  }

  protected boolean isDue(ModelTimers.Pending timer, long micros) {
    return timer.slot().dueMicros() <= micros;
  }

  /** Whether a record ends the timer that an earlier record of its name has set. */
  protected boolean endsTimer(StoredEvent record) {
    return true;
  }

  /** Returns the pending timers in firing order. */
  final List<ModelTimers.Pending> pendingTimers() {
    Map<List<String>, StoredEvent> newest = new HashMap<>();
    originals.stream()
        .filter(event -> event.source().startsWith(ModelTimers.SOURCES) && endsTimer(event))
        .forEach(record -> newest.put(List.of(record.source(), record.key()), record));
    return newest.values().stream()
        .filter(record -> record.type().equals(ModelTimers.SET) && !isGone(record.position()))
        .map(ModelTimers.Pending::of)
        .sorted(Comparator.comparing(ModelTimers.Pending::slot))
        .toList();
  }

  // ---- Erasure and retention

  private void erase(Erase erase) {
    saltSeed = erase.getStamped().getSaltSeed();
    Map<String, List<StoredEvent>> bySource = new LinkedHashMap<>();
    for (StoredEvent event : List.copyOf(events)) {
      if (erase.getPositionsList().contains(event.position())
          && !isGone(event.position())
          && !event.source().equals(ModelIndexes.SOURCE)
          && !event.type().equals(SystemType.NOTICE.type())) {
        bySource.computeIfAbsent(event.source(), any -> new ArrayList<>()).add(event);
        erasures.add(event.position());
        NewEvent nothing =
            NewEvent.newBuilder()
                .setSource(event.source())
                .setType(SystemType.ERASED.type())
                .build();
        events.set(
            (int) event.position() - 1,
            StoredEvent.of(
                TestRecords.bytes(
                        TestRecords.recorded(
                                nothing, event.position(), event.version(), event.recordedMicros())
                            .build(),
                        3,
                        ByteString.copyFrom(new byte[56]))
                    .toByteArray()));
      }
    }
    bySource.forEach((source, erased) -> {
      String json =
          "{\"versions\":%s,\"positions\":%s,\"reason\":\"%s\",\"by\":\"\"}"
              .formatted(
                  erased.stream().map(StoredEvent::version).toList(),
                  erased.stream().map(StoredEvent::position).toList(),
                  erase.getReason());
      NewEvent.Builder notice =
          NewEvent.newBuilder()
              .setSource(source)
              .setType(SystemType.NOTICE.type())
              .setData(ByteString.copyFromUtf8(json.replace(", ", ",")));
      commit(
          Append.newBuilder().addEvents(notice).build(),
          recordedTime(erase.getStamped().getRecordedMicros()));
    });
  }

  private void eraseFields(Erase erase) {
    saltSeed = erase.getStamped().getSaltSeed();
    Map<String, List<RecordedEvent>> bySource = new LinkedHashMap<>();
    for (StoredEvent event : events) {
      if (erase.getPositionsList().contains(event.position())
          && !isGone(event.position())
          && !event.source().startsWith("_varve/")
          && !event.type().equals(SystemType.NOTICE.type())) {
        redact(event.toMessage(), erase.getFields())
            .filter(now -> !now.equals(event.toMessage()))
            .ifPresent(
                now -> bySource.computeIfAbsent(event.source(), any -> new ArrayList<>()).add(now));
      }
    }
    bySource.forEach((source, changed) -> replace(source, changed, erase));
  }

  /** Empty if the event cannot be changed. */
  protected Optional<RecordedEvent> redact(RecordedEvent event, ErasedFields fields) {
    Optional<ByteString> data = redact(event.getData(), fields.getDataList());
    Optional<ByteString> metadata = redact(event.getMetadata(), fields.getMetadataList());
    if (data.isEmpty() || metadata.isEmpty()) {
      return Optional.empty();
    }
    RecordedEvent.Builder now =
        event.toBuilder().setData(data.get()).setMetadata(metadata.get()).clearTags();
    event.getTagsList().stream()
        .filter(
            tag -> fields.getTagNamesList().stream().noneMatch(name -> tag.startsWith(name + ":")))
        .forEach(now::addTags);
    return Optional.of(now.build());
  }

  private static Optional<ByteString> redact(ByteString json, List<String> pointers) {
    return pointers.isEmpty()
        ? Optional.of(json)
        : ModelRedaction.apply(json.toStringUtf8(), pointers).map(ByteString::copyFromUtf8);
  }

  /** The salt of an event that has lost fields. */
  protected ByteString newSalt(StoredEvent before) {
    return ModelChain.salt(saltSeed, number, before.position());
  }

  private void replace(String source, List<RecordedEvent> changed, Erase erase) {
    List<String> listed = new ArrayList<>();
    for (RecordedEvent now : changed) {
      int index = (int) now.getPosition() - 1;
      StoredEvent stored =
          chain.redacted(originals.get(index), now, newSalt(events.get(index)), head() + 1);
      events.set(index, stored);
      erasures.add(now.getPosition());
      listed.add(
          "{'version':%d,'position':%d,'digest':'%s'}"
              .formatted(
                  now.getVersion(),
                  now.getPosition(),
                  HexFormat.of().formatHex(ModelChain.sha256(stored.erasable()).toByteArray())));
    }
    String json =
        "{'versions':[],'positions':[],'reason':'%s','by':'','redacted':%s,'fields':{'data':%s,'metadata':%s,'tagNames':%s}}"
            .formatted(
                erase.getReason(),
                listed,
                quoted(erase.getFields().getDataList()),
                quoted(erase.getFields().getMetadataList()),
                quoted(erase.getFields().getTagNamesList()));
    NewEvent.Builder notice =
        NewEvent.newBuilder()
            .setSource(source)
            .setType(SystemType.NOTICE.type())
            .setData(ByteString.copyFromUtf8(json.replace(", ", ",").replace('\'', '"')));
    commit(
        Append.newBuilder().addEvents(notice).build(),
        recordedTime(erase.getStamped().getRecordedMicros()));
  }

  private static List<String> quoted(List<String> texts) {
    return texts.stream().map(text -> "'" + text + "'").toList();
  }

  final List<Long> erasures() {
    return erasures;
  }

  private void expire(long position) {
    if (expired.add(position)) {
      if (formatLevel < 8) {
        expiredUnmarked.add(position);
      } else {
        indexes.markExpired(position);
      }
    }
  }

  final boolean hasExpiredUnmarked(long position) {
    return expiredUnmarked.contains(position);
  }

  final boolean hasExpired(long position) {
    return expired.contains(position);
  }

  private boolean isGone(long position) {
    return position > 0 && (hasExpired(position) || events.get((int) position - 1).isErased());
  }

  /** Whether a retry can no longer be compared with the event. */
  final boolean isUncomparable(long position) {
    return isGone(position) || erasures.contains(position);
  }

  private boolean isUncomparable(Appended answer) {
    return LongStream.rangeClosed(answer.firstPosition(), answer.lastPosition())
        .anyMatch(this::isUncomparable);
  }

  /** Adjusts a push's outcome if some of its events have been erased or expired. */
  private AppendOutcome uncompared(AppendOutcome outcome) {
    if (!(outcome instanceof Appended answer)
        || answer.originPositions().stream().noneMatch(this::isUncomparable)) {
      return outcome;
    }
    List<Long> positions = new ArrayList<>(answer.originPositions());
    long next = expired.isEmpty() ? 0 : expired.last() + 1;
    for (int i = positions.size() - 1; i >= 0; i--) {
      positions.set(i, hasExpired(positions.get(i)) ? next - 1 : positions.get(i));
      next = positions.get(i) == 0 ? next : Math.min(next, positions.get(i));
    }
    return new Appended(
        answer.firstPosition(),
        answer.lastPosition(),
        answer.versions(),
        answer.recordedMicros(),
        answer.replayed(),
        positions,
        true);
  }

  final ByteString chainHash(long position) {
    return chain.at(position);
  }

  final List<StoredEvent> originals() {
    return originals;
  }

  // ---- Validation

  /** The field at fault, if the append is malformed. */
  private static Optional<String> malformedField(Append append) {
    if (append.hasOrigin()) {
      Optional<String> malformed = malformedRun(append);
      if (malformed.isPresent()) {
        return malformed;
      }
    } else if (append.getEventsCount() == 0 && append.getConditionsCount() == 0) {
      return Optional.of("append");
    }
    if (append.hasAppendId() && append.getAppendId().getId().size() != 16) {
      return Optional.of("append.append_id.id");
    }
    if (append.hasAppendId() && !append.getAppendId().hasKnownPosition()) {
      return Optional.of("append.append_id.known_position");
    }
    for (int i = 0; i < append.getEventsCount(); i++) {
      NewEvent event = append.getEvents(i);
      String field = "append.events[" + i + "]";
      if (event.getSource().isEmpty()) {
        return Optional.of(field + ".source");
      }
      if (event.getType().isEmpty()) {
        return Optional.of(field + ".type");
      }
      if (event.getTombstone() && event.getKey().isEmpty()) {
        return Optional.of(field + ".tombstone");
      }
      if (event.getTagsList().contains("")) {
        return Optional.of(field + ".tags[" + event.getTagsList().indexOf("") + "]");
      }
    }
    for (int i = 0; i < append.getConditionsCount(); i++) {
      Condition condition = append.getConditions(i);
      String field = "append.conditions[" + i + "]";
      switch (condition.getKindCase()) {
        case EXPECTED_VERSION -> {
          ExpectedVersion expected = condition.getExpectedVersion();
          if (expected.getSource().isEmpty()) {
            return Optional.of(field + ".expected_version.source");
          }
          if (expected.hasExactly() && expected.getExactly() < 0) {
            return Optional.of(field + ".expected_version.exactly"); // above 2^63 − 1
          }
          if (expected.hasExistence()
              && expected.getExistence() != Existence.EXISTENCE_MUST_EXIST
              && expected.getExistence() != Existence.EXISTENCE_MUST_NOT_EXIST) {
            return Optional.of(field + ".expected_version.existence");
          }
          if (!expected.hasExactly() && !expected.hasExistence()) {
            return Optional.of(field + ".expected_version");
          }
        }
        case CONCURRENCY_SCOPE -> {
          Filter filter = ModelIndexes.unwrap(condition.getConcurrencyScope().getFilter());
          if (filter.getAnyOfCount() == 0) {
            return Optional.of(field + ".concurrency_scope.filter.any_of");
          }
          for (int j = 0; j < filter.getAnyOfCount(); j++) {
            FilterItem item = filter.getAnyOf(j);
            String itemField = field + ".concurrency_scope.filter.any_of[" + j + "]";
            if (item.equals(FilterItem.getDefaultInstance())) {
              return Optional.of(itemField);
            }
            if (item.getTypesList().contains("")) {
              return Optional.of(itemField + ".types[" + item.getTypesList().indexOf("") + "]");
            }
            if (item.getTagsList().contains("")) {
              return Optional.of(itemField + ".tags[" + item.getTagsList().indexOf("") + "]");
            }
          }
        }
        case KIND_NOT_SET -> {
          return Optional.of(field);
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> malformedRun(Append append) {
    Origin origin = append.getOrigin();
    if (origin.getClientId().isEmpty() || origin.getClientIdBytes().size() > 512) {
      return Optional.of("append.origin.client_id");
    }
    if (origin.getBufferId().isEmpty() || origin.getBufferIdBytes().size() > 512) {
      return Optional.of("append.origin.buffer_id");
    }
    if (append.getConditionsCount() > 0) {
      return Optional.of("append.conditions");
    }
    int length = append.getEventsCount() + origin.getVoidsCount();
    if (length == 0) {
      return Optional.of("append");
    }
    BigInteger first = new BigInteger(Long.toUnsignedString(origin.getFirstSequence()));
    BigInteger last = first.add(BigInteger.valueOf(length - 1));
    if (first.signum() == 0 || last.bitLength() > 63) {
      return Optional.of("append.origin.first_sequence");
    }
    for (int i = 0; i < origin.getVoidsCount(); i++) {
      BigInteger number = new BigInteger(Long.toUnsignedString(origin.getVoids(i)));
      boolean rises =
          i == 0 || Long.compareUnsigned(origin.getVoids(i), origin.getVoids(i - 1)) > 0;
      if (!rises || number.compareTo(first) < 0 || number.compareTo(last) > 0) {
        return Optional.of("append.origin.voids[" + i + "]");
      }
    }
    return Optional.empty();
  }

  // ---- Pushes

  /** Skips a push's committed prefix and commits the rest, or rejects the entire push. */
  protected AppendOutcome applyPush(Append append, long recordedMicros) {
    Origin origin = append.getOrigin();
    List<Taken> before = taken(origin);
    if (leavesGap(origin.getFirstSequence(), before.size())) {
      return new Refused(
          Refusal.SEQUENCE_GAP, "append.origin.first_sequence", "", before.size() + 1L);
    }
    Append.Builder rest = append.toBuilder().clearEvents();
    List<Numbered> toCommit = new ArrayList<>();
    List<Long> positions = new ArrayList<>();
    for (Numbered number : numbers(append)) {
      if (number.number() > before.size()) {
        toCommit.add(number);
        number.event().ifPresent(rest::addEvents);
      } else {
        Taken earlier = before.get((int) number.number() - 1);
        if (!isSame(number, earlier)) {
          return refused(Refusal.ORIGIN_DIVERGED, number.field());
        }
        positions.add(earlier.position());
      }
    }
    if (toCommit.isEmpty()) {
      return skipped(positions, recordedMicros);
    }
    Appended committed = commit(rest.build(), recordedMicros);
    long position = committed.firstPosition();
    for (Numbered number : toCommit) {
      Taken now = new Taken(number.event(), number.event().isPresent() ? position++ : 0);
      taken(origin).add(now);
      positions.add(now.position());
    }
    return new Appended(
        committed.firstPosition(),
        committed.lastPosition(),
        committed.versions(),
        recordedMicros,
        false,
        positions);
  }

  /** Sequence numbers must be contiguous. */
  protected boolean leavesGap(long first, long last) {
    return first > last + 1;
  }

  /** A retried sequence number must have its original content. */
  protected boolean isSame(Numbered again, Taken earlier) {
    return again.event().equals(earlier.event())
        || (again.event().isPresent() && isUncomparable(earlier.position()));
  }

  /** Returns a duplicate push's result, with the time of its newest event if it has one. */
  protected Appended skipped(List<Long> positions, long now) {
    long recorded = now;
    for (long position : positions) {
      if (position > 0 && !hasExpired(position)) {
        recorded = events.get((int) position - 1).recordedMicros();
      }
    }
    return new Appended(0, 0, List.of(), recorded, true, positions);
  }

  /** Returns a buffer's committed sequence numbers, from 1. They are never evicted. */
  protected List<Taken> taken(Origin origin) {
    return taken.computeIfAbsent(Buffer.of(origin), buffer -> new ArrayList<>());
  }

  /** Numbers a push: voids have explicit sequence numbers, and events take the rest in order. */
  protected static List<Numbered> numbers(Append run) {
    List<Numbered> numbers = new ArrayList<>();
    List<Long> voids = run.getOrigin().getVoidsList();
    int event = 0;
    for (int i = 0; i < run.getEventsCount() + voids.size(); i++) {
      long number = run.getOrigin().getFirstSequence() + i;
      if (voids.contains(number)) {
        String field = "append.origin.voids[" + voids.indexOf(number) + "]";
        numbers.add(new Numbered(number, Optional.empty(), field));
      } else {
        String field = "append.events[" + event + "]";
        numbers.add(new Numbered(number, Optional.of(run.getEvents(event++)), field));
      }
    }
    return numbers;
  }

  // ---- Deduplication

  /** Returns the outcome if the append id alone decides it. Checked before any condition. */
  protected Optional<AppendOutcome> decideById(Append append) {
    long known = append.getAppendId().getKnownPosition();
    for (Committed earlier : Lists.reverse(committed)) {
      if (earlier.id().equals(append.getAppendId().getId())
          && remembered(earlier)
          && !precedesItsId(earlier, known)) {
        return Optional.of(
            sameEvents(earlier, append)
                ? replayed(earlier)
                : refused(Refusal.APPEND_ID_REUSED, "append.append_id.id"));
      }
    }
    if (isAboveHead(known)) {
      return Optional.of(refused(Refusal.OUT_OF_RANGE, "append.append_id.known_position"));
    }
    if (mayBeForgotten(known)) {
      return Optional.of(refused(Refusal.FATE_UNKNOWN, "append.append_id.known_position"));
    }
    return Optional.empty();
  }

  /** An id that begins with its known position was made there, so an older append is another. */
  private boolean precedesItsId(Committed earlier, long known) {
    long high = earlier.id().asReadOnlyByteBuffer().getLong();
    return formatLevel >= 9
        && (high >> 12 & 0xF) == 8
        && high >>> 16 == known
        && earlier.answer().firstPosition() <= known;
  }

  /** An id is remembered while its first position is greater than head − N. */
  protected boolean remembered(Committed earlier) {
    return earlier.answer().firstPosition() > head() - dedupWindow;
  }

  /** Whether an append first sent at this head may have committed and left the dedup window. */
  protected boolean mayBeForgotten(long knownPosition) {
    return knownPosition < head() - dedupWindow;
  }

  /** Deduplication compares events and ignores conditions. */
  protected boolean sameEvents(Committed earlier, Append append) {
    return earlier.events().equals(append.getEventsList()) || isUncomparable(earlier.answer());
  }

  /** Returns the original result, marked as replayed. */
  protected Appended replayed(Committed earlier) {
    Appended original = earlier.answer();
    return new Appended(
        original.firstPosition(),
        original.lastPosition(),
        original.versions(),
        original.recordedMicros(),
        true,
        List.of(),
        isUncomparable(original));
  }

  // ---- Conditions

  /** Returns the outcome if a condition fails. Refusals take precedence over conflicts. */
  protected Optional<AppendOutcome> decideByConditions(Append append, int index, Budget budget) {
    List<Condition> conditions = append.getConditionsList();
    for (int i = 0; i < conditions.size(); i++) {
      if (conditions.get(i).hasConcurrencyScope()
          && isAboveHead(conditions.get(i).getConcurrencyScope().getAfter())) {
        return Optional.of(
            refused(Refusal.OUT_OF_RANGE, "append.conditions[" + i + "].concurrency_scope.after"));
      }
    }
    for (int i = 0; i < conditions.size(); i++) {
      if (!indexes.areReady(conditions.get(i).getConcurrencyScope().getFilter())) {
        return Optional.of(refused(Refusal.INDEX_NOT_READY, scopeField(i) + ".filter"));
      }
      if (conditions.get(i).hasConcurrencyScope() && budget.exceeded(index, i)) {
        return Optional.of(refused(Refusal.SCOPE_TOO_WIDE, scopeField(i)));
      }
    }
    List<FailedCondition> failed = new ArrayList<>();
    for (int i = 0; i < conditions.size(); i++) {
      Optional<FailedCondition> failure =
          conditions.get(i).hasExpectedVersion()
              ? checkVersion(i, conditions.get(i))
              : checkScope(i, conditions.get(i));
      failure.ifPresent(failed::add);
    }
    return failed.isEmpty() ? Optional.empty() : Optional.of(new Conflict(failed));
  }

  /** Returns the field path reported for a scope that is too wide. */
  static String scopeField(int condition) {
    return "append.conditions[" + condition + "].concurrency_scope";
  }

  /** Positions and versions are unsigned on the wire: what is negative here is huge there. */
  protected boolean isAboveHead(long position) {
    return position < 0 || position > head();
  }

  protected Optional<FailedCondition> checkVersion(int index, Condition condition) {
    ExpectedVersion expected = condition.getExpectedVersion();
    long found = version(expected.getSource());
    boolean holds =
        expected.hasExactly()
            ? found == expected.getExactly()
            : (found > 0) == (expected.getExistence() == Existence.EXISTENCE_MUST_EXIST);
    if (holds) {
      return Optional.empty();
    }
    Optional<ConflictingEvent> newest = Optional.empty();
    for (StoredEvent event : events) {
      if (event.source().equals(expected.getSource())) {
        newest = Optional.of(naming(event));
      }
    }
    return Optional.of(new FailedCondition(index, condition, found, newest));
  }

  protected Optional<FailedCondition> checkScope(int index, Condition condition) {
    ConcurrencyScope scope = condition.getConcurrencyScope();
    Optional<ConflictingEvent> newest = Optional.empty();
    for (StoredEvent event : events) {
      if (isAfter(event.position(), scope.getAfter())
          && (matches(scope.getFilter(), event) || ModelIndexes.invalidates(event, scope))) {
        newest = Optional.of(naming(event));
      }
    }
    return newest.map(event -> new FailedCondition(index, condition, 0, Optional.of(event)));
  }

  protected boolean isAfter(long position, long after) {
    return position > after;
  }

  /** Any of a filter's items may match. */
  protected boolean matches(Filter filter, StoredEvent event) {
    for (FilterItem item : ModelIndexes.unwrap(filter).getAnyOfList()) {
      if (matches(item, event) && !hasExpired(event.position())) {
        return true;
      }
    }
    return false;
  }

  /** Within an item every label it names must match: any of its types, all of its tags. */
  protected boolean matches(FilterItem item, StoredEvent event) {
    return (item.getSource().isEmpty() || item.getSource().equals(event.source()))
        && (item.getSourceType().isEmpty() || item.getSourceType().equals(event.sourceType()))
        && (item.getStreamType().isEmpty() || item.getStreamType().equals(event.streamType()))
        && (item.getStreamId().isEmpty() || item.getStreamId().equals(event.streamId()))
        && (item.getTypesCount() == 0 || item.getTypesList().contains(event.type()))
        && event.tags().containsAll(item.getTagsList())
        && item.getFieldsList().stream().allMatch(field -> indexes.matches(field, event));
  }

  // ---- Commit

  /** Recorded time never runs backwards along the log. */
  protected long recordedTime(long stampedMicros) {
    return Math.max(stampedMicros, recordedMicros());
  }

  /** Commits all of the append's events, contiguously and in order. */
  protected Appended commit(Append append, long recordedMicros) {
    if (append.getEventsCount() == 0) {
      return new Appended(0, 0, List.of(), recordedMicros, false); // check-only
    }
    Iterator<Long> sequences = sequences(append).iterator();
    Map<String, Long> versions = new LinkedHashMap<>();
    for (NewEvent event : append.getEventsList()) {
      long version = version(event.getSource()) + 1;
      versions.put(event.getSource(), version);
      events.add(stored(event, head() + 1, version, recordedMicros, append.getOrigin(), sequences));
      originals.add(events.get(events.size() - 1));
    }
    List<SourceVersion> touched = new ArrayList<>();
    versions.forEach((source, version) -> touched.add(new SourceVersion(source, version)));
    long last = head();
    long first = last - append.getEventsCount() + 1;
    Appended answer = new Appended(first, last, touched, recordedMicros, false);
    if (append.hasAppendId()) {
      committed.add(new Committed(append.getAppendId().getId(), append.getEventsList(), answer));
    }
    return answer;
  }

  /** Returns the sequence numbers of an append's events; zeros without an origin. */
  private List<Long> sequences(Append append) {
    if (!append.hasOrigin()) {
      return Collections.nCopies(append.getEventsCount(), 0L);
    }
    List<Long> sequences = new ArrayList<>();
    long next = taken(append.getOrigin()).size() + 1L;
    while (sequences.size() < append.getEventsCount()) {
      if (!append.getOrigin().getVoidsList().contains(next)) {
        sequences.add(next);
      }
      next++;
    }
    return sequences;
  }

  private StoredEvent stored(
      NewEvent event,
      long position,
      long version,
      long recordedMicros,
      Origin origin,
      Iterator<Long> sequences) {
    return chain.append(
        TestRecords.recorded(event, position, version, recordedMicros)
            .setClientId(origin.getClientId())
            .setBufferId(origin.getBufferId())
            .setClientSequence(sequences.next())
            .build(),
        formatLevel < 4 ? 1 : 2,
        ModelChain.salt(saltSeed, number, position));
  }

  // ---- Queries

  final boolean founded() {
    return founded;
  }

  final ByteString logIdentity() {
    return logIdentity;
  }

  final long dedupWindow() {
    return dedupWindow;
  }

  final long head() {
    return events.size();
  }

  final long recordedMicros() {
    return events.isEmpty() ? 0 : events.get(events.size() - 1).recordedMicros();
  }

  final long version(String source) {
    long version = 0;
    for (StoredEvent event : events) {
      if (event.source().equals(source)) {
        version++;
      }
    }
    return version;
  }

  /** Returns a buffer's highest committed sequence number. */
  final long lastSequence(String clientId, String bufferId) {
    return taken(Origin.newBuilder().setClientId(clientId).setBufferId(bufferId).build()).size();
  }

  /** Returns the position of a buffer's sequence number; 0 for a void. */
  final long positionOf(String clientId, String bufferId, long sequence) {
    return taken(Origin.newBuilder().setClientId(clientId).setBufferId(bufferId).build())
        .get((int) sequence - 1)
        .position();
  }

  /** Returns the committed sequence numbers of all buffers. */
  protected final Map<Buffer, List<Taken>> taken() {
    return taken;
  }

  /** The newest event of each of a source's keys, tombstones included, by key. */
  protected NavigableMap<String, StoredEvent> newestByKey(String source) {
    NavigableMap<String, StoredEvent> newest = new TreeMap<>();
    for (StoredEvent event : originals) {
      if (event.source().equals(source) && !event.key().isEmpty()) {
        newest.put(event.key(), event);
      }
    }
    newest.values().removeIf(event -> isGone(event.position()));
    newest.replaceAll((key, event) -> events.get((int) event.position() - 1));
    return newest;
  }

  /** A tombstone removes its key. */
  protected boolean showsLatest(StoredEvent newest) {
    return !newest.tombstone();
  }

  /** The sources whose names have a prefix, by name. */
  protected List<String> sources(String prefix) {
    return events.stream()
        .map(StoredEvent::source)
        .filter(name -> name.startsWith(prefix))
        .distinct()
        .sorted()
        .toList();
  }

  /** The newest position recorded at or before a time; 0 = there is none. */
  protected long positionAt(long recordedMicros) {
    long newest = 0;
    for (StoredEvent event : events) {
      if (event.recordedMicros() <= recordedMicros) {
        newest = event.position();
      }
    }
    while (hasExpired(newest) && hasExpired(newest + 1)) {
      newest--;
    }
    return newest;
  }

  /** All events, oldest first. */
  final List<StoredEvent> events() {
    return events;
  }

  /** Returns all committed appends with an id, oldest first, even outside the dedup window. */
  protected final List<Committed> committed() {
    return committed;
  }

  /** The newest event that a filter matches: its position, or 0. */
  final long newestMatch(Filter filter) {
    long newest = 0;
    for (StoredEvent event : events) {
      if (matches(filter, event)) {
        newest = event.position();
      }
    }
    return newest;
  }

  /** Returns an append's original result, marked as replayed, within the dedup window. */
  final Optional<Appended> findAppend(ByteString id) {
    for (Committed earlier : Lists.reverse(committed)) {
      if (earlier.id().equals(id) && remembered(earlier)) {
        return Optional.of(replayed(earlier));
      }
    }
    return Optional.empty();
  }

  private ConflictingEvent naming(StoredEvent event) {
    return new ConflictingEvent(
        event.position(),
        event.source(),
        hasExpired(event.position()) ? SystemType.MISSING.type() : event.type());
  }

  protected static Refused refused(Refusal refusal, String field) {
    return new Refused(refusal, field, "");
  }
}
