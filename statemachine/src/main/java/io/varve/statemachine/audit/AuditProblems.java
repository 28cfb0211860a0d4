package io.varve.statemachine.audit;

import java.util.ArrayList;
import java.util.List;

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
}
