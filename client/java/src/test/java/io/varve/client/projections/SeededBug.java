package io.varve.client.projections;

import io.varve.client.NewEvent;
import io.varve.client.internal.projections.leases.LeaseLog;
import java.time.Duration;

/**
 * Bugs that a {@link LeaseSimulation} must detect. They change a runner's SQL or calls to the log.
 */
enum SeededBug {
  NONE("", ""),
  COMMIT_IS_NOT_FENCED("owner_token = ? AND log_position = ?", "0 <= ? AND 0 <= ?"),
  CLAIM_IS_NOT_FENCED("owner_token <= ?", "0 <= ?"),
  LEASE_NEVER_EXPIRES("OR renewals = ?", "OR -2 = ?"),
  LEASE_IS_NOT_RENEWED("SET renewals = renewals + 1", "SET renewals = renewals"),
  RESUMES_TOO_EARLY("", ""),
  RESUMES_TOO_LATE("", "");

  private final String correctSql;
  private final String wrongSql;

  SeededBug(String correctSql, String wrongSql) {
    this.correctSql = correctSql;
    this.wrongSql = wrongSql;
  }

  String mutate(String sql) {
    return sql.replace(correctSql, wrongSql);
  }

  NewEvent mutate(NewEvent event) {
    if (this == LEASE_NEVER_EXPIRES) {
      return event.toBuilder().data(Long.toString(Duration.ofDays(1).toMillis())).build();
    }
    return this == LEASE_IS_NOT_RENEWED && event.type().equals(LeaseLog.RENEWED)
        ? event.toBuilder().source(Projection.RESERVED_PREFIX + "elsewhere").build()
        : event;
  }

  long resumeAfter(long checkpoint) {
    return switch (this) {
      case RESUMES_TOO_EARLY -> Math.max(0, checkpoint - 1);
      case RESUMES_TOO_LATE -> checkpoint + 1;
      default -> checkpoint;
    };
  }
}
