package io.varve.statemachine.audit;

import com.google.protobuf.ByteString;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.StoreState;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Implements {@link StoreAudit}. It scans the event records and each index in key order, and
 * compares them by a {@link CrossCheck}. Corruption is reported as a problem and does not end the
 * audit.
 *
 * <p>Memory is bounded by one bit per source, label and origin, two pages of {@link NameHashes},
 * and the events of one append.
 */
final class StoreAuditor {

  private static final int LOG_IDENTITY_BYTES = 16;

  private final StoreContents contents;
  private final AuditProblems problems;

  private StoreAuditor(StoreContents contents, AuditProblems problems) {
    this.contents = contents;
    this.problems = problems;
  }

  /** See {@link StoreAudit#run(Path, long)}. */
  static StoreAudit.Report run(
      Path directory, String reported, long chainPosition, StoreAudit.Listener listener) {
    AuditProblems problems = new AuditProblems();
    try (StoreContents contents = StoreContents.open(directory, problems::add)) {
      StoreAuditor auditor = new StoreAuditor(contents, problems);
      List<CatalogEntry> others =
          problems.reading("meta", List.<CatalogEntry>of(), contents::otherLogs);
      Optional<CatalogEntry> last =
          others.stream().filter(log -> log.name().equals(reported)).findAny();
      if (last.isEmpty() && !LogNames.isDefault(reported)) {
        throw new NoSuchElementException("the store has no log named " + reported);
      }
      long logs = 1 + others.stream().filter(log -> !LogNames.isSystem(log.name())).count();
      problems.reading("meta", contents::findStrayRows);
      // The reported log comes last, so that its report has the problems of all.
      List<Optional<CatalogEntry>> order =
          Stream.concat(
                  others.stream().map(Optional::of), Stream.of(Optional.<CatalogEntry>empty()))
              .sorted(Comparator.comparing(last::equals))
              .toList();
      long total = order.stream().mapToLong(log -> auditor.within(log, StoreAuditor::head)).sum();
      AtomicLong done = new AtomicLong();
      LongConsumer progress = position -> listener.checked(done.get() + position, total);
      for (Optional<CatalogEntry> log : order.subList(0, order.size() - 1)) {
        done.addAndGet(auditor.within(log, one -> one.run(0, progress, logs)).head());
      }
      return auditor.within(last, one -> one.run(chainPosition, progress, logs));
    }
  }

  /** Audits a further log, or the default one if none is given. */
  private <T> T within(Optional<CatalogEntry> log, Function<StoreAuditor, T> audit) {
    problems.within(log.map(one -> "log " + one.name() + ": ").orElse(""));
    if (log.isEmpty()) {
      return audit.apply(this);
    }
    try (StoreContents other = contents.of(log.get())) {
      return audit.apply(new StoreAuditor(other, problems));
    }
  }

  /** Ignores damage, which the log's audit reports. */
  private long head() {
    try (StoreContents quiet = contents.quiet()) {
      return new AuditProblems().reading("meta", StoreState.empty(), quiet::state).head();
    }
  }

  private StoreAudit.Report run(long chainPosition, LongConsumer progress, long logs) {
    StoreState state = problems.reading("meta", StoreState.empty(), contents::state);
    Optional<LogSettings> settings = problems.reading("meta", Optional.empty(), contents::settings);
    RemovalTotals gone = problems.reading("meta", RemovalTotals.NOTHING, contents::gone);
    try (StoreContents quiet = contents.quiet()) {
      CrossCheck crossCheck = new CrossCheck(quiet, problems, state.head(), gone);
      RecordAudit records = new RecordAudit(contents, crossCheck, problems, chainPosition);
      problems.reading("events", () -> records.run(progress));
      IndexAudit indexes = new IndexAudit(contents, crossCheck, problems, records.head(), gone);
      problems.reading("by_source", () -> indexes.sources(indexes.versions(), state.nextSource()));
      problems.reading("labels", () -> indexes.labels(indexes.postings(), state.nextLabel()));
      problems.reading("latest", indexes::latest);
      problems.reading("by_origin", () -> indexes.origins(indexes.sequences()));
      crossCheck.report();
      problems.reading("appends", indexes::appends);
      problems.reading("meta", () -> contents.forEachStray(records.head(), problems::add));
      audit(state, settings, records);
      return new StoreAudit.Report(
          records.head(),
          records.hashedPosition(),
          HexFormat.of().formatHex(records.hashAtPosition().toByteArray()),
          state.appliedTerm(),
          state.appliedIndex(),
          settings.map(LogSettings::logIdentity).orElse(ByteString.EMPTY),
          problems.listed(),
          problems.count(),
          records.gone(),
          logs);
    }
  }

  private void audit(StoreState state, Optional<LogSettings> settings, RecordAudit records) {
    if (state.head() != records.head()) {
      problems.add("meta: head " + state.head() + ", the newest event is at " + records.head());
    }
    if (state.recordedMicros() != records.recordedMicros()) {
      problems.add(
          String.format(
              Locale.ROOT,
              "meta: recorded time %d, the newest event was recorded at %d",
              state.recordedMicros(),
              records.recordedMicros()));
    }
    if (!state.chainHash().equals(records.hash())) {
      problems.add("meta: the chain hash at the head does not match the events");
    }
    if (settings.isEmpty() ? records.head() > 0 : !isSound(settings.get())) {
      problems.add("meta: the log has no identity");
    }
  }

  private static boolean isSound(LogSettings settings) {
    return settings.logIdentity().size() == LOG_IDENTITY_BYTES;
  }
}
