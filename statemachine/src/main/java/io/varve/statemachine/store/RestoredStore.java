package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import java.nio.file.Path;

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
   * @param dedupWindow for how many positions an append id is remembered
   */
  public record TakenOver(
      ByteString logIdentity,
      long head,
      long position,
      long recordedMicros,
      ByteString chainHash,
      long dedupWindow) {}

  /**
   * Gives the log in a directory a new identity, ends it where asked, and forgets the Raft group
   * that it was of. If this fails, what is in the directory is of no use any more.
   *
   * @param directory a copy that nobody else uses
   * @param logIdentity the new identity, 16 bytes
   * @throws RestoreException if the copy does not have what is asked for
   * @throws StoreException if it cannot be read or written, or has an unknown format
   */
  public static TakenOver begin(
      Path directory, StoreOptions options, RestorePoint until, ByteString logIdentity) {
    try (LogStore store = LogStore.open(directory, options)) {
      LogSettings settings =
          store
              .settings()
              .orElseThrow(() -> new RestoreException("there is no log in this backup"));
      long head = store.state().head();
      long position = position(store, until, head);
      new ListTails(store, options).writeNow();
      Rewind.to(store, position);
      StoreState state = store.state();
      Batch batch = new Batch();
      store.meta().putState(batch, state.at(0, StoreState.empty().appliedIndex()));
      store
          .meta()
          .putSettings(
              batch,
              new LogSettings(
                  logIdentity, settings.log(), settings.dedupWindow(), settings.scopeStepLimit()));
      store.write(batch);
      return new TakenOver(
          settings.logIdentity(),
          head,
          position,
          state.recordedMicros(),
          state.chainHash(),
          settings.dedupWindow());
    }
  }

  private static long position(LogStore store, RestorePoint until, long head) {
    if (until.position() != Long.MAX_VALUE && until.position() > head) {
      throw new RestoreException(
          "position " + until.position() + " is not in this backup, which ends at " + head);
    }
    long position = Math.min(until.position(), head);
    if (until.recordedMicros() != Long.MAX_VALUE) {
      position = new CommittedLog(store).positionAt(until.recordedMicros(), position);
    }
    if (position < 1 && head > 0) {
      throw new RestoreException("no event of this backup is that old");
    }
    requireWhole(store, position);
    return position;
  }

  /** All events of an append land, or none. */
  private static void requireWhole(LogStore store, long position) {
    for (AppendRow row : store.appends().lastRowUpTo(position, store.scanReads())) {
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
