package io.varve.statemachine.audit;

import io.varve.statemachine.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Problems found: the first {@value StoreAudit#MAX_PROBLEMS}, and how many there are. */
final class AuditProblems {

  private final List<String> listed = new ArrayList<>();
  private long count;
  private String where = "";

  /** Sets the prefix of the problems added from now on. */
  void within(String log) {
    where = log;
  }

  void add(String problem) {
    count++;
    if (listed.size() < StoreAudit.MAX_PROBLEMS) {
      listed.add(where + problem);
    }
  }

  List<String> listed() {
    return listed;
  }

  long count() {
    return count;
  }

  void reading(String column, Runnable audit) {
    reading(
        column,
        true,
        () -> {
          audit.run();
          return true;
        });
  }

  /** Reports a failed read as a problem and returns {@code otherwise}, so the audit continues. */
  <T> T reading(String column, T otherwise, Supplier<T> read) {
    try {
      return read.get();
    } catch (StoreException e) {
      String problem = column + ": " + e.getMessage();
      // A second scan fails as the first did.
      if (!listed.contains(where + problem)) {
        add(problem);
      }
      return otherwise;
    }
  }
}
