package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.sources.LogNames;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.LogEntry;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.validation.AppendStructure;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The store as its one writer sees it: the format level, and the one batch in which the entry being
 * applied is written. Not thread-safe.
 */
public final class StagedStore implements AutoCloseable {
  private final LogStore store;
  private final Batch batch = new Batch();
  private final Salts salts = new Salts();
  private final ListTails tails;
  private final StoreOptions options;
  private final StagedLog log;

  /** The logs beside the default one that the entry has used. */
  private final Set<StagedLog> used = new LinkedHashSet<>();

  private int formatLevel;

  public StagedStore(LogStore store, StoreOptions options) {
    this.store = store;
    this.formatLevel = store.formatLevel();
    this.tails = new ListTails(store, options);
    this.log = new StagedLog(this, store.defaultLog(), options);
    this.options = options;
  }

  public StagedLog defaultLog() {
    return log;
  }

  /** Loads where another log stands. The caller has at most one of each, and tells its uses. */
  public StagedLog wake(LogEntry entry) {
    return new StagedLog(this, store.log(entry.number()), options);
  }

  /** The entry that is being applied uses such a log. */
  public void use(StagedLog other) {
    used.add(other);
  }

  /**
   * Makes the logs whose names are free, with the default log's settings.
   *
   * @return their names
   */
  public List<String> create(List<String> names, long createdMicros, ByteString identitySeed) {
    LogSettings like = log.settings().orElseThrow();
    CatalogColumn.Counts counts = store.catalog().counts();
    List<String> made = new ArrayList<>();
    for (String name : new LinkedHashSet<>(names)) {
      int number = counts.made() + made.size() + 1;
      if (LogNames.isName(name)
          && !LogNames.isDefault(name)
          && number <= LogEntry.MOST
          && store.catalog().find(name).isEmpty()) {
        store.catalog().put(batch, new LogEntry(name, number, createdMicros, false));
        MetaColumn meta = store.log(number).meta();
        meta.putState(batch, StoreState.empty());
        meta.putSettings(batch, like.of(name, identitySeed));
        made.add(name);
      }
    }
    store
        .catalog()
        .put(batch, new CatalogColumn.Counts(counts.made() + made.size(), counts.dropped()));
    return made;
  }

  /** Deletes a log, as the first thing of an entry; returns whether there was one. */
  public boolean drop(String name) {
    Optional<LogEntry> found = store.catalog().find(name).filter(entry -> !entry.dropped());
    found.ifPresent(
        entry -> {
          tails.writeNow();
          store.log(entry.number()).deleteAll(batch);
          store
              .catalog()
              .put(batch, new LogEntry(name, entry.number(), entry.createdMicros(), true));
          CatalogColumn.Counts counts = store.catalog().counts();
          store.catalog().put(batch, new CatalogColumn.Counts(counts.made(), counts.dropped() + 1));
        });
    return found.isPresent();
  }

  /** Deletes a consumer group's marks in all logs. */
  public void removeMarks(ByteString groupId) {
    if (groupId.size() == AppendStructure.ID_BYTES) {
      for (LogColumns one : new Catalog(store).columns()) {
        one.marks().deleteGroup(batch, groupId, store.scanReads());
      }
    }
  }

  Batch batch() {
    return batch;
  }

  ListTails tails() {
    return tails;
  }

  Salts salts() {
    return salts;
  }

  /** The number of the active {@link FormatLevel}. */
  public int formatLevel() {
    return formatLevel;
  }

  /** Raises the format level; a lower one changes nothing. */
  public void activate(int level) {
    if (level > formatLevel) {
      if (!FormatLevel.BLOCKS.isIn(formatLevel) && FormatLevel.BLOCKS.isIn(level)) {
        store.defaultLog().meta().putListedUpTo(batch, log.head());
      }
      formatLevel = level;
      store.defaultLog().meta().putFormatLevel(batch, level);
    }
  }

  /** Derives the salts of events appended from now on from this seed. */
  public void seedSalts(ByteString seed) {
    salts.seed(seed);
  }

  /** Puts everything into the store, as of an applied entry, and returns where it stands then. */
  public StoreState commit(long term, long index) {
    StoreState state = log.stage(term, index);
    for (StagedLog other : used) {
      if (other.head() > other.writtenHead()) {
        tails.growsAfter(batch, other.number(), other.writtenHead());
      }
      StoreState unused = other.stage(term, index);
    }
    tails.write(batch, formatLevel, log.head());
    batch.clear();
    log.written();
    used.forEach(StagedLog::written);
    used.clear();
    return state;
  }

  /** Writes what is kept in memory, between entries, so that the next opening recovers nothing. */
  public void writeTails() {
    tails.writeNow();
  }

  /** Leaves out what is not committed, and closes what reading it opened. */
  @Override
  public void close() {
    log.close();
    used.forEach(StagedLog::close);
  }
}
