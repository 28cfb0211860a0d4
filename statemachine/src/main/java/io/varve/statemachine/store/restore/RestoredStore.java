package io.varve.statemachine.store.restore;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.ListTails;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.MarksColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.StoreState;
import io.varve.statemachine.store.read.CommittedLog;
import io.varve.statemachine.store.rocksdb.Batch;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Turns a copy of a store into the initial state of a new cluster. */
public final class RestoredStore {

  private RestoredStore() {}

  /**
   * The result of restoring one log.
   *
   * @param logIdentity the log's former identity, 16 bytes
   * @param head the head of the copy
   * @param position the last restored position
   * @param recordedMicros its recorded time, in microseconds since 1970
   * @param chainHash its chain hash, 32 bytes
   * @param idsForgottenUpTo the copy may have lacked the append ids of events up to this position
   * @param kept the number of restored events, including stubs but not expired events
   * @param cut the number of discarded events, counted the same way
   * @param maySplitAppend see {@link RestoreCut#maySplitAppend}
   * @param firstUnnoticed from this position on, stubs may have lost their notices and need new
   *     ones
   * @param lackingKeys sources in which a key's value at the restore point may have expired
   * @param cutOrigins the origins that lost sequence numbers, each with its former last one
   */
  public record RestoreResult(
      ByteString logIdentity,
      long head,
      long position,
      long recordedMicros,
      ByteString chainHash,
      long idsForgottenUpTo,
      long kept,
      long cut,
      boolean maySplitAppend,
      long firstUnnoticed,
      List<String> lackingKeys,
      Map<OriginName, Long> cutOrigins) {}

  /**
   * Gives a store's logs new identities, truncates them at the restore point, and resets the
   * applied Raft index. After a failure the directory is unusable.
   *
   * @param directory a copy that is not in use
   * @param logIdentity the default log's new identity, 16 bytes; the others are derived from it
   * @return the results by log name, the default log first
   * @throws RestoreException if the copy does not contain the restore point
   * @throws StoreException if it cannot be read or written, or has an unknown format
   */
  public static Map<String, RestoreResult> begin(
      Path directory, StoreOptions options, RestorePoint until, ByteString logIdentity) {
    try (LogStore store = LogStore.open(directory, options)) {
      LogColumns first = store.defaultLog();
      LogSettings settings =
          first
              .settings()
              .orElseThrow(() -> new RestoreException("there is no log in this backup"));
      List<CatalogEntry> others =
          store.otherLogs().stream().filter(log -> !LogNames.isSystem(log.name())).toList();
      if (!others.isEmpty() && until.position() != Long.MAX_VALUE) {
        throw new RestoreException(
            "this backup has "
                + (others.size() + 1)
                + " logs, and a position applies to only one: specify a time instead");
      }
      requireAnyEvent(
          Stream.concat(Stream.of(first), others.stream().map(log -> store.log(log.number())))
              .toList(),
          until);
      new ListTails(store, options).writeNow();
      endMoves(store);
      Map<String, RestoreResult> taken = new LinkedHashMap<>();
      taken.put(
          LogNames.DEFAULT,
          begin(
              first,
              until,
              new LogSettings(
                  logIdentity, settings.log(), settings.dedupWindow(), settings.scopeStepLimit())));
      for (CatalogEntry other : others) {
        taken.put(other.name(), begin(store.log(other.number()), until, other.name(), logIdentity));
      }
      // The groups log cannot be rewound, as its older records have expired. The node rewinds the
      // groups.
      store
          .catalog()
          .find(LogNames.GROUPS)
          .ifPresent(
              own -> begin(store.log(own.number()), RestorePoint.NEWEST, own.name(), logIdentity));
      store.allLogs().forEach(RestoredStore::lowerMarks);
      return taken;
    }
  }

  /**
   * Like {@link #begin}, for one non-default log, which must be complete.
   *
   * @param as the name that its image will have
   */
  public static RestoreResult beginLog(
      Path directory, String name, String as, RestorePoint until, ByteString identitySeed) {
    StoreOptions options = StoreOptions.defaults();
    try (LogStore store = LogStore.open(directory, options)) {
      LogColumns log = store.log(store.catalog().find(name).orElseThrow().number());
      requireAnyEvent(List.of(log), until);
      new ListTails(store, options).writeNow();
      RestoreResult result = begin(log, until, as, identitySeed);
      lowerMarks(log);
      return result;
    }
  }

  /**
   * Opens the complete logs of a copy and deletes the arriving ones. The caller must replay the
   * recorded moves.
   */
  public static void endMoves(Path directory) {
    try (LogStore store = LogStore.open(directory, StoreOptions.defaults())) {
      endMoves(store);
    }
  }

  private static void endMoves(LogStore store) {
    Batch batch = new Batch();
    for (CatalogEntry log : store.otherLogs(one -> one.hasRows() && !one.isOpen())) {
      LogMove.Builder move = log.move().toBuilder();
      if (log.isArriving()) {
        store.log(log.number()).deleteAll(batch);
        move.clearState().clearProgress();
      } else {
        move.setState(MoveState.MOVE_STATE_OPEN).clearMovedTo();
      }
      store.catalog().replace(batch, log, log.with(move.build()));
      store.writeAndClear(batch);
    }
  }

  /** Keeps the log's own settings, which are another cluster's if it has moved here. */
  private static RestoreResult begin(
      LogColumns log, RestorePoint until, String name, ByteString identitySeed) {
    return begin(log, until, log.settings().orElseThrow().of(name, identitySeed));
  }

  private static RestoreResult begin(LogColumns log, RestorePoint until, LogSettings settings) {
    ByteString formerIdentity = log.settings().orElseThrow().logIdentity();
    long head = log.state().head();
    long retained = head - log.totals().expired();
    RestoreCut cut = new RestoreCut(log);
    long position = cut.position(until);
    boolean maySplitAppend = cut.maySplitAppend(position);
    Rewind.Remarks remarks = Rewind.to(log, position);
    long kept = position - log.totals().expired();
    StoreState state = log.state();
    Batch batch = new Batch();
    log.meta().putState(batch, state.at(0, StoreState.empty().appliedIndex()));
    log.meta().putSettings(batch, settings);
    log.store().write(batch);
    return new RestoreResult(
        formerIdentity,
        head,
        position,
        state.recordedMicros(),
        state.chainHash(),
        log.idsForgottenUpTo(head, settings.dedupWindow()),
        kept,
        retained - kept,
        maySplitAppend,
        remarks.firstUnnoticed(),
        remarks.lackingKeys(),
        remarks.cutOrigins());
  }

  /** Caps marks at their source's version; a higher mark would suppress reactions to new events. */
  private static void lowerMarks(LogColumns log) {
    LogStore store = log.store();
    Batch batch = new Batch();
    log.marks()
        .forEachMark(
            store.wholeReads(),
            mark -> {
              Optional<LogColumns> read =
                  LogNames.isDefault(mark.getLog())
                      ? Optional.of(Intents.isVerdict(mark) ? log : store.defaultLog())
                      : store
                          .catalog()
                          .find(mark.getLog())
                          .filter(entry -> entry.isComplete() || entry.dropped())
                          .map(entry -> store.log(entry.number()));
              // A log that is in another cluster has not been cut.
              long version =
                  read.map(of -> new CommittedLog(of).version(mark.getSource()))
                      .orElse(mark.getVersion());
              if (version < mark.getVersion()) {
                log.marks().put(batch, MarksColumn.key(mark), version);
                store.writeIfLarge(batch);
              }
            });
    store.write(batch);
  }

  private static void requireAnyEvent(List<LogColumns> logs, RestorePoint until) {
    if (logs.stream().anyMatch(log -> log.state().head() > 0)
        && logs.stream().allMatch(log -> new RestoreCut(log).position(until) == 0)) {
      throw new RestoreException("no event of this backup is that old");
    }
  }
}
