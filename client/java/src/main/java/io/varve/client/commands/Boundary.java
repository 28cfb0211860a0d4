package io.varve.client.commands;

import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Chooses the {@code after} position of a command's concurrency scope. It is taken before {@code
 * handle()} runs, and only for commands that declare a scope.
 *
 * <p>Any position that is no newer than the state {@code handle()} uses is safe. An older one only
 * adds conflicts.
 */
public sealed interface Boundary {

  /**
   * Reads the head before every {@code handle()}. Concurrent commands share the read ({@link
   * io.varve.client.VarveClient#recentHead}), except after a conflict. This is the default, and
   * suits a {@code handle()} that uses only the command or reads the log.
   */
  static Boundary fresh() {
    return FromLog.FRESH;
  }

  /**
   * Uses the highest head that the client has seen, and reads it only if there is none yet or after
   * a conflict. As safe as {@link #fresh()} and saves a round trip, but a client that has been idle
   * sees more conflicts.
   */
  static Boundary known() {
    return FromLog.KNOWN;
  }

  /**
   * Uses a position from the application, for a {@code handle()} that reads state that may lag the
   * log, such as a projection.
   *
   * @param position called before every {@code handle()}; returns the position that the state has
   *     reached, 0 or more
   */
  static Boundary of(LongSupplier position) {
    return new Given(position);
  }

  /** A boundary at the log's head. */
  enum FromLog implements Boundary {
    /** See {@link Boundary#fresh()}. */
    FRESH,
    /** See {@link Boundary#known()}. */
    KNOWN
  }

  /**
   * A boundary supplied by the application.
   *
   * @param position supplies the position
   */
  record Given(LongSupplier position) implements Boundary {
    public Given {
      Objects.requireNonNull(position, "position");
    }
  }
}
