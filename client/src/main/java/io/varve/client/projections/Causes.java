package io.varve.client.projections;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells from a failure's causes what it lies with. */
final class Causes {

  /** Causes may form a circle. */
  private static final int MAX_DEPTH = 100;

  /**
   * SQL states: connection lost; rolled back by the database (deadlock); out of resources;
   * shutdown; a standby that is not promoted yet; a lock that somebody holds.
   */
  private static final List<String> PASSING = List.of("08", "40", "53", "57", "25006", "55P03");

  private Causes() {}

  /** The failure or the first of its causes that is of a class. */
  static <E> Optional<E> find(Throwable failure, Class<E> type) {
    return chain(failure).filter(type::isInstance).map(type::cast).findFirst();
  }

  /** Whether the database was away or busy, so that the same may succeed later. */
  static boolean isPassing(Throwable failure) {
    return chain(failure)
        .anyMatch(
            cause ->
                cause instanceof SQLTransientException
                    || cause instanceof SQLRecoverableException
                    || cause instanceof SQLNonTransientConnectionException
                    || PASSING.stream().anyMatch(state(cause)::startsWith));
  }

  /** Whether a statement took too long. */
  static boolean isTimeout(Throwable failure) {
    return chain(failure)
        .anyMatch(cause -> cause instanceof SQLTimeoutException || state(cause).equals("57014"));
  }

  /** Whether the database has answered, with an error that is not passing. */
  static boolean isRefusal(Throwable failure) {
    return chain(failure).anyMatch(cause -> !state(cause).isEmpty())
        && (isTimeout(failure) || !isPassing(failure));
  }

  private static String state(Throwable failure) {
    return failure instanceof SQLException sql
        ? Objects.requireNonNullElse(sql.getSQLState(), "")
        : "";
  }

  private static Stream<Throwable> chain(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_DEPTH);
  }
}
