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
  public static StoreAudit.Report run(Path store, String log, long chainPosition, Output output) {
    Progress progress = new Progress(output).alsoInLogs();
    try {
      return StoreAudit.run(
          store,
          log,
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

  /** A line that says which log a report's figures are of, if the store has several. */
  public static String otherLogs(StoreAudit.Report report, String log) {
    return report.logs() == 1
        ? ""
        : "\nThese figures are of the log "
            + log
            + "; all "
            + report.logs()
            + " logs were checked.";
  }
}
