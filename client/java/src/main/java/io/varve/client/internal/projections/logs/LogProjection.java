package io.varve.client.internal.projections.logs;

import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.jdbc.JdbcStore;
import io.varve.client.internal.projections.selection.LogNames;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionPartition;
import java.util.Optional;

/**
 * The projection of one log of a prefix.
 *
 * @param pattern its name with {@code PREFIX*} in place of the log's; empty if it neither starts
 *     nor ends with that
 * @param database present if runners can share the log
 * @param <T> the store's transaction type
 */
public record LogProjection<T>(
    ProjectionDefinition<T> projection, Optional<String> pattern, Optional<JdbcLogs> database) {
  public static <T> LogProjection<T> of(
      ProjectionDefinition<T> projection, String prefix, String log) {
    if (projection.shared()) {
      throw new ProjectionException(
          "projection "
              + projection
              + " has partitions, which a log prefix does not support: runners are assigned whole"
              + " logs");
    }
    return new LogProjection<>(
        projection,
        pattern(projection.name(), prefix, log),
        projection.store() instanceof JdbcStore jdbc && jdbc.hasLeases()
            ? Optional.of(new JdbcLogs(jdbc.transactions()))
            : Optional.empty());
  }

  public static Optional<String> pattern(String name, String prefix, String log) {
    String end = name.contains(log) ? log : LogNames.abbreviate(prefix, log);
    if (name.endsWith(end)) {
      return Optional.of(name.substring(0, name.length() - end.length()) + prefix + "*");
    }
    return name.startsWith(log)
        ? Optional.of(prefix + "*" + name.substring(log.length()))
        : Optional.empty();
  }

  /** Equal for projections whose checkpoints one query can read. */
  public record Location(Object store, int generation) {
    public static Location of(ProjectionDefinition<?> projection) {
      return new Location(
          projection.store() instanceof JdbcStore jdbc ? jdbc.dataSource() : projection.store(),
          projection.generation());
    }
  }

  boolean hasCheckpointOf(ProjectionDefinition<?> other) {
    return projection.name().equals(other.name())
        && Location.of(projection).equals(Location.of(other));
  }

  ProjectionPartition partition() {
    return new ProjectionPartition(projection.name(), projection.generation(), 0);
  }
}
