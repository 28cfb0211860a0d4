package io.varve.cli.command;

import io.varve.statemachine.audit.StoreAudit;
import java.nio.file.Path;

/** Audits a store and shows progress. */
public final class AuditProgress {
  /** Reading the clock for every event would be too slow. */
  private static final int EVENTS_PER_UPDATE = 1_024;

  /** If the events took longer than this, the index check is slow enough to announce. */
  private static final int LONG_SECONDS = 10;

  private AuditProgress() {}

  /** See {@link StoreAudit#run(Path, long)}. */
  public static StoreAudit.Report run(Path store, String log, long chainPosition, Output output) {
    ProgressBar progress = new ProgressBar(output).alsoInLogs();
    try {
      return StoreAudit.run(
          store,
          log,
          chainPosition,
          (position, head) -> {
            if (position == head && progress.seconds() > LONG_SECONDS) {
              progress.clear();
              output.remark("all events are read; checking the indexes");
            } else if (position % EVENTS_PER_UPDATE == 0) {
              progress.show(position, (double) position / head);
            }
          });
    } finally {
      progress.clear();
    }
  }

  /** Returns a line naming the reported log, if the store has several. */
  public static String otherLogs(StoreAudit.Report report, String log) {
    return report.logs() == 1
        ? ""
        : "\nThese numbers are for the log "
            + log
            + "; all "
            + report.logs()
            + " logs were checked.";
  }
}
