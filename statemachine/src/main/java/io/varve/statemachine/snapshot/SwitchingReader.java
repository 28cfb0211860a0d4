package io.varve.statemachine.snapshot;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.IndexStatus;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.TrailingVoids;
import io.varve.statemachine.core.StoreCore;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;

/** Reads one log in the newest generation of a store. */
final class SwitchingReader implements LogReader {
  private final Generations generations;
  private final Function<StoreCore, LogReader> log;

  SwitchingReader(Generations generations, Function<StoreCore, LogReader> log) {
    this.generations = generations;
    this.log = log;
  }

  private <T> T read(Function<LogReader, T> query) {
    return generations.read(core -> query.apply(log.apply(core)));
  }

  private EventCursor open(Function<LogReader, EventCursor> query) {
    return generations.open(core -> query.apply(log.apply(core)));
  }

  @Override
  public long head() {
    return read(LogReader::head);
  }

  @Override
  public long recordedMicros() {
    return read(LogReader::recordedMicros);
  }

  @Override
  public long appliedIndex() {
    return read(LogReader::appliedIndex);
  }

  @Override
  public ByteString logIdentity() {
    return read(LogReader::logIdentity);
  }

  @Override
  public SourcePage.ListedSource newest(String source) {
    return read(reader -> reader.newest(source));
  }

  @Override
  public Lookup event(long position) {
    return read(reader -> reader.event(position));
  }

  @Override
  public Optional<Long> position(String source, long version) {
    return read(reader -> reader.position(source, version));
  }

  @Override
  public Optional<AppendOutcome.Appended> append(UUID id) {
    return read(reader -> reader.append(id));
  }

  @Override
  public int formatLevel() {
    return read(LogReader::formatLevel);
  }

  @Override
  public long dedupWindow() {
    return read(LogReader::dedupWindow);
  }

  @Override
  public KeyedEventPage latest(
      String source, String keyPrefix, String afterKey, int maxEvents, long maxBytes) {
    return read(reader -> reader.latest(source, keyPrefix, afterKey, maxEvents, maxBytes));
  }

  @Override
  public SourcePage sources(String prefix, String afterSource, int max) {
    return read(reader -> reader.sources(prefix, afterSource, max));
  }

  @Override
  public long positionAt(long recordedMicros) {
    return read(reader -> reader.positionAt(recordedMicros));
  }

  @Override
  public boolean isGone(String clientId, String bufferId, long sequence) {
    return read(reader -> reader.isGone(clientId, bufferId, sequence));
  }

  @Override
  public TrailingVoids trailingVoids(String clientId, String bufferId) {
    return read(reader -> reader.trailingVoids(clientId, bufferId));
  }

  @Override
  public long lastSequence(String clientId, String bufferId) {
    return read(reader -> reader.lastSequence(clientId, bufferId));
  }

  @Override
  public Optional<ByteString> chainHash(long position) {
    return read(reader -> reader.chainHash(position));
  }

  @Override
  public long[] erasedAfter(long erased) {
    return read(reader -> reader.erasedAfter(erased));
  }

  @Override
  public long changeMark() {
    return read(LogReader::changeMark);
  }

  @Override
  public OptionalLong headIfUnchanged(String source, long mark) {
    return read(reader -> reader.headIfUnchanged(source, mark));
  }

  @Override
  public RemovalTotals gone() {
    return read(LogReader::gone);
  }

  @Override
  public SourcePage expiredSources(
      String prefix, String afterSource, long fromPosition, int limit) {
    return read(reader -> reader.expiredSources(prefix, afterSource, fromPosition, limit));
  }

  @Override
  public long expiredUpToVersion(String source) {
    return read(reader -> reader.expiredUpToVersion(source));
  }

  @Override
  public long newestExpired(String sourcePrefix) {
    return read(reader -> reader.newestExpired(sourcePrefix));
  }

  @Override
  public long newestExpired(Filter filter) {
    return read(reader -> reader.newestExpired(filter));
  }

  @Override
  public long versionAt(String source, long position, Direction direction) {
    return read(reader -> reader.versionAt(source, position, direction));
  }

  @Override
  public List<SourcePage.ListedSource> kept(String source, long fromVersion, int max) {
    return read(reader -> reader.kept(source, fromVersion, max));
  }

  @Override
  public long mark(Reaction reaction) {
    return read(reader -> reader.mark(reaction));
  }

  @Override
  public OptionalLong sharesFrom() {
    return read(LogReader::sharesFrom);
  }

  @Override
  public FieldIndexes indexes() {
    return read(LogReader::indexes);
  }

  @Override
  public List<IndexStatus> indexStatuses(boolean withPositions) {
    return read(reader -> reader.indexStatuses(withPositions));
  }

  @Override
  public boolean timersPaused() {
    return read(LogReader::timersPaused);
  }

  @Override
  public Optional<TimerState> timerState() {
    return read(LogReader::timerState);
  }

  @Override
  public List<TimerSlot> timers(String source, TimerSlot after, int max) {
    return read(reader -> reader.timers(source, after, max));
  }

  @Override
  public long newestOfKey(String source, String key) {
    return read(reader -> reader.newestOfKey(source, key));
  }

  @Override
  public List<Stretch> stretches(List<Long> positions, long maxBytes) {
    return read(reader -> reader.stretches(positions, maxBytes));
  }

  @Override
  public StoreStatistics statistics() {
    return read(LogReader::statistics);
  }

  @Override
  public List<CheckedFile> files() {
    return read(LogReader::files);
  }

  @Override
  public EventCursor log(long fromPosition, Direction direction, boolean allGaps) {
    return open(reader -> reader.log(fromPosition, direction, allGaps));
  }

  @Override
  public EventCursor source(String source, long fromVersion, Direction direction) {
    return open(reader -> reader.source(source, fromVersion, direction));
  }

  @Override
  public EventCursor filter(Filter filter, long fromPosition, Direction direction) {
    return open(reader -> reader.filter(filter, fromPosition, direction));
  }

  @Override
  public EventCursor under(
      List<String> prefixes, Filter filter, long fromPosition, Direction direction) {
    return open(reader -> reader.under(prefixes, filter, fromPosition, direction));
  }
}
