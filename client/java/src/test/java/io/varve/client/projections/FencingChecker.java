package io.varve.client.projections;

import io.varve.client.internal.projections.jdbc.JdbcCheckpoints;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * Checks that tokens only grow, and that only the thread with the last claim moves a checkpoint.
 */
final class FencingChecker {
  private record State(long token, long position, Thread owner) {}

  private final Map<ProjectionPartition, State> states = new HashMap<>();
  private final List<String> violations = new ArrayList<>();

  /** Must be called after every transaction, by its thread, before another one starts. */
  void observe(DataSource database) {
    try (Connection connection = database.getConnection()) {
      JdbcCheckpoints.read(connection, "").forEach(this::observe);
    } catch (SQLException e) {
      violations.add("cannot read the checkpoints: " + e);
    }
  }

  private void observe(Checkpoint now) {
    Thread caller = Thread.currentThread();
    State before = states.getOrDefault(now.partition(), new State(0, 0, caller));
    if (now.token() < before.token) {
      violations.add("a stale holder claimed " + now);
    }
    if (now.position() != before.position && !caller.equals(before.owner)) {
      violations.add("a stale holder committed " + now);
    }
    Thread owner = now.token() == before.token ? before.owner : caller;
    states.put(now.partition(), new State(now.token(), now.position(), owner));
  }

  List<String> violations() {
    return violations;
  }
}
