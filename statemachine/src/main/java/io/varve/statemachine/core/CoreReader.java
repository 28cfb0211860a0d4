package io.varve.statemachine.core;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.Gone;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.dedup.OriginalAnswer;
import io.varve.statemachine.store.AppendRow;
import io.varve.statemachine.store.CommittedLog;
import io.varve.statemachine.store.LogSettings;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongBinaryOperator;
import java.util.function.Supplier;

/** Reads one log of a {@link StoreCore}, up to its published head. */
final class CoreReader implements LogReader {

  private final CommittedLog log;
  private final LongBinaryOperator firstPositions;
  private final Supplier<Published> published;

  CoreReader(CommittedLog log, LongBinaryOperator firstPositions, Supplier<Published> published) {
    this.log = log;
    this.firstPositions = firstPositions;
    this.published = published;
  }

  @Override
  public long head() {
    return published.get().head();
  }

  @Override
  public long recordedMicros() {
    return published.get().recordedMicros();
  }

  @Override
  public long appliedIndex() {
    return published.get().appliedIndex();
  }

  @Override
  public ByteString logIdentity() {
    return published.get().settings().map(LogSettings::logIdentity).orElse(ByteString.EMPTY);
  }

  @Override
  public int formatLevel() {
    return published.get().formatLevel();
  }

  @Override
  public long dedupWindow() {
    return published.get().settings().map(LogSettings::dedupWindow).orElse(0L);
  }

  @Override
  public long version(String source) {
    return newest(source).version();
  }

  @Override
  public SourcePage.ListedSource newest(String source) {
    return log.newest(source, head());
  }

  @Override
  public Lookup event(long position) {
    return position < 1 || position > head() ? Lookup.Missing.OUTSIDE_THE_LOG : log.event(position);
  }

  @Override
  public Optional<Long> position(String source, long version) {
    return log.position(source, version, head());
  }

  @Override
  public Optional<Outcome.Appended> append(UUID id) {
    long first =
        firstPositions.applyAsLong(id.getMostSignificantBits(), id.getLeastSignificantBits());
    // Read after the index, which may hold more than is published but never less.
    long head = head();
    if (first == 0 || first > head || first <= head - dedupWindow()) {
      return Optional.empty();
    }
    Optional<AppendRow> row = log.remembered(first);
    return row.map(r -> OriginalAnswer.to(r, log::landing));
  }

  @Override
  public LatestPage latest(
      String source, String keyPrefix, String afterKey, int mostEvents, long mostBytes) {
    requirePositive("mostEvents", mostEvents);
    LatestPage page = log.latest(source, keyPrefix, afterKey, mostEvents, mostBytes);
    awaitPublished();
    return page;
  }

  @Override
  public SourcePage sources(String prefix, String afterSource, int most) {
    requirePositive("most", most);
    return log.sources(prefix, afterSource, most, head());
  }

  @Override
  public long positionAt(long recordedMicros) {
    Published now = published.get();
    return recordedMicros >= now.recordedMicros()
        ? now.head()
        : log.positionAt(recordedMicros, now.head());
  }

  @Override
  public long lostEvents(String clientId, String bufferId) {
    return log.lostEvents(clientId, bufferId);
  }

  @Override
  public long lastSequence(String clientId, String bufferId) {
    long last = log.lastSequence(clientId, bufferId);
    awaitPublished();
    return last;
  }

  @Override
  public boolean hasReacted(Reaction reaction) {
    boolean reacted = log.hasReacted(reaction);
    awaitPublished();
    return reacted;
  }

  @Override
  public Optional<ByteString> chainHash(long position) {
    Published now = published.get();
    if (position < 0 || position > now.head()) {
      return Optional.empty();
    }
    return position == now.head() ? Optional.of(now.state().chainHash()) : log.chainHash(position);
  }

  @Override
  public Gone gone() {
    return log.gone();
  }

  @Override
  public SourcePage expiredSources(
      String prefix, String afterSource, long fromPosition, int limit) {
    requirePositive("limit", limit);
    return log.expiredSources(prefix, afterSource, fromPosition, limit, head());
  }

  @Override
  public long expiredUpToVersion(String source) {
    return log.expiredUpToVersion(source);
  }

  @Override
  public long newestExpired(String sourcePrefix) {
    return log.newestExpired(sourcePrefix);
  }

  @Override
  public long versionAt(String source, long position, Direction direction) {
    return log.versionAt(source, position, direction, head());
  }

  @Override
  public List<SourcePage.ListedSource> kept(String source, long fromVersion, int most) {
    return log.kept(source, fromVersion, most, head());
  }

  @Override
  public long mark(Reaction reaction) {
    long version = log.mark(reaction);
    awaitPublished();
    return version;
  }

  @Override
  public long newestOfKey(String source, String key) {
    return log.newestOfKey(source, key);
  }

  @Override
  public List<Stretch> stretches(List<Long> positions, long mostBytes) {
    return log.stretches(positions, mostBytes);
  }

  @Override
  public StoreStatistics statistics() {
    return log.statistics();
  }

  @Override
  public List<CheckedFile> files() {
    return log.files();
  }

  @Override
  public EventCursor log(long fromPosition, Direction direction) {
    return log.log(fromPosition, direction, head());
  }

  @Override
  public EventCursor source(String source, long fromVersion, Direction direction) {
    return log.source(source, fromVersion, direction, head());
  }

  @Override
  public EventCursor filter(Filter filter, long fromPosition, Direction direction) {
    return log.filter(filter, fromPosition, direction, head());
  }

  /**
   * Spins until the last write is published, which follows it immediately. Reads that no head
   * bounds need this, so that a later read cannot see an older state.
   */
  private void awaitPublished() {
    long written = log.appliedIndex();
    while (published.get().appliedIndex() < written) {
      Thread.onSpinWait();
    }
  }

  private static void requirePositive(String name, int value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, not " + value);
    }
  }
}
