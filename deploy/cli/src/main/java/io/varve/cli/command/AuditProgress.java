package io.varve.cli.command;

import io.varve.statemachine.audit.StoreAudit;
import java.nio.file.Path;

/** Audits a store, and shows how far that is. */
public final class AuditProgress {
  /** A look at the clock for each event would be felt. */
  private static final int EVENTS_A_LOOK = 1_024;

  /** After events that took so long, the indexes take long enough to be announced. */
  private static final int LONG_SECONDS = 10;

  private AuditProgress() {}

  /** See {@link StoreAudit#run(Path, long)}. */
  public static StoreAudit.Report run(Path store, long chainPosition, Output output) {
    Progress progress = new Progress(output).alsoInLogs();
    try {
      return StoreAudit.run(
          store,
          chainPosition,
          (position, head) -> {
            if (position == head && progress.seconds() > LONG_SECONDS) {
              progress.clear();
              output.remark("all events are read; checking the indexes");
            } else if (position % EVENTS_A_LOOK == 0) {
              progress.show(position, (double) position / head);
            }
          });
    } finally {
      progress.clear();
    }
  }
}
