package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogEntry;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Makes the copy of a store the beginning of a new log. */
public final class RestoredStore {

  private RestoredStore() {}

  /**
   * What was taken over.
   *
   * @param logIdentity the identity that the log had, 16 bytes
   * @param head the newest position that the copy had
   * @param position the newest position taken over
   * @param recordedMicros when its event was recorded, in microseconds since 1970
   * @param chainHash the chain hash there, 32 bytes
   * @param idsForgottenUpTo the copy may have lacked the append ids of events up to this position
   */
  public record TakenOver(
      ByteString logIdentity,
      long head,
      long position,
      long recordedMicros,
      ByteString chainHash,
      long idsForgottenUpTo) {}

  /**
   * Gives the logs in a directory new identities, ends them where asked, and forgets the Raft group
   * that they were of. If this fails, what is in the directory is of no use any more.
   *
   * @param directory a copy that nobody else uses
   * @param logIdentity the default log's new identity, 16 bytes; the others' are derived from it
   * @return by the logs' names, the default one first
   * @throws RestoreException if the copy does not have what is asked for
   * @throws StoreException if it cannot be read or written, or has an unknown format
   */
  public static Map<String, TakenOver> begin(
      Path directory, StoreOptions options, RestorePoint until, ByteString logIdentity) {
    try (LogStore store = LogStore.open(directory, options)) {
      LogColumns first = store.defaultLog();
      LogSettings settings =
          first
              .settings()
              .orElseThrow(() -> new RestoreException("there is no log in this backup"));
      List<LogEntry> others = new Catalog(store).all();
      if (!others.isEmpty() && until.position() != Long.MAX_VALUE) {
        throw new RestoreException(
            "this backup has "
                + (others.size() + 1)
                + " logs, and a position is one log's: name a time");
      }
      if (others.isEmpty() && position(first, until) < 1 && first.state().head() > 0) {
        throw new RestoreException("no event of this backup is that old");
      }
      new ListTails(store, options).writeNow();
      Map<String, TakenOver> taken = new LinkedHashMap<>();
      taken.put(
          LogNames.DEFAULT,
          begin(
              first,
              until,
              new LogSettings(
                  logIdentity, settings.log(), settings.dedupWindow(), settings.scopeStepLimit())));
      for (LogEntry other : others) {
        taken.put(
            other.name(),
            begin(store.log(other.number()), until, settings.of(other.name(), logIdentity)));
      }
      return taken;
    }
  }

  private static TakenOver begin(LogColumns log, RestorePoint until, LogSettings settings) {
    ByteString formerIdentity = log.settings().orElseThrow().logIdentity();
    long head = log.state().head();
    long position = position(log, until);
    Rewind.to(log, position);
    StoreState state = log.state();
    Batch batch = new Batch();
    log.meta().putState(batch, state.at(0, StoreState.empty().appliedIndex()));
    log.meta().putSettings(batch, settings);
    log.store().write(batch);
    return new TakenOver(
        formerIdentity,
        head,
        position,
        state.recordedMicros(),
        state.chainHash(),
        log.idsForgottenUpTo(head, settings.dedupWindow()));
  }

  private static long position(LogColumns log, RestorePoint until) {
    long head = log.state().head();
    if (until.position() != Long.MAX_VALUE && until.position() > head) {
      throw new RestoreException(
          "position " + until.position() + " is not in this backup, which ends at " + head);
    }
    long position = Math.min(until.position(), head);
    if (until.recordedMicros() != Long.MAX_VALUE) {
      position = new CommittedLog(log).positionAt(until.recordedMicros(), position);
    }
    requireWhole(log, position);
    return position;
  }

  /** All events of an append land, or none. */
  private static void requireWhole(LogColumns log, long position) {
    for (AppendRow row : log.appends().lastRowUpTo(position, log.store().scanReads())) {
      if (position < row.lastPosition()) {
        throw new RestoreException(
            "position "
                + position
                + " is in the middle of an append: take "
                + (row.firstPosition() - 1)
                + " or "
                + row.lastPosition());
      }
    }
  }
}
