package io.varve.client.internal.projections.jdbc;

import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.ManagedTransactions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A connection proxy that keeps handlers from ending the transaction, which would commit an event's
 * effects without its checkpoint, or the reverse.
 */
public final class GuardedConnection implements InvocationHandler {

  private static final Set<String> REFUSED =
      Set.of("commit", "close", "abort", "setAutoCommit", "setTransactionIsolation", "setReadOnly");

  private final Connection connection;
  private final Optional<ManagedTransactions> managed;
  private final Queue<Statement> statements = new ConcurrentLinkedQueue<>();
  private volatile boolean over;
  private volatile boolean used;

  private GuardedConnection(Connection connection, Optional<ManagedTransactions> managed) {
    this.connection = connection;
    this.managed = managed;
    // A framework writes past this proxy.
    this.used = managed.isPresent();
  }

  @FunctionalInterface
  interface Use {
    void with(Connection guarded) throws Exception;
  }

  /** Runs {@code use} with a proxy valid only for that call; returns whether the proxy was used. */
  static boolean lend(Connection connection, Optional<ManagedTransactions> managed, Use use)
      throws Exception {
    GuardedConnection guard = new GuardedConnection(connection, managed);
    try {
      use.with(
          (Connection)
              Proxy.newProxyInstance(
                  GuardedConnection.class.getClassLoader(),
                  new Class<?>[] {Connection.class},
                  guard));
      return guard.used;
    } finally {
      guard.over = true;
    }
  }

  private static Optional<GuardedConnection> of(@Nullable Object transaction) {
    return transaction instanceof Proxy
            && Proxy.getInvocationHandler(transaction) instanceof GuardedConnection guard
        ? Optional.of(guard)
        : Optional.empty();
  }

  /** Whether a transaction is a lent connection that nothing has used. */
  public static boolean isUnused(@Nullable Object transaction) {
    return of(transaction).filter(guard -> !guard.used).isPresent();
  }

  /** Calls {@link ManagedTransactions#flush} if a transaction is managed. */
  public static void flush(Object transaction) throws Exception {
    Optional<ManagedTransactions> managed = of(transaction).flatMap(guard -> guard.managed);
    if (managed.isPresent()) {
      managed.get().flush();
    }
  }

  /**
   * Cancels the statements of a lent connection, which an interrupt does not reach. Does nothing
   * with other transactions.
   *
   * @param abort whether to end the transaction too, which frees the checkpoint for other runners
   */
  public static void cancel(@Nullable Object transaction, boolean abort) {
    // Drivers may block here.
    of(transaction)
        .ifPresent(guard ->
            Clock.SYSTEM.newThread("varve-projection-cancel", () -> guard.cancel(abort)).start());
  }

  private void cancel(boolean abort) {
    try (Connection closing = abort ? connection : null) {
      for (Statement statement : statements) {
        if (!over && !statement.isClosed()) {
          statement.cancel();
        }
      }
      if (closing != null) {
        closing.abort(Runnable::run);
      }
    } catch (SQLException e) {
      LoggerFactory.getLogger(GuardedConnection.class).warn("cannot cancel a handler's SQL", e);
    }
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    boolean toSavepoint = arguments != null && arguments.length == 1;
    if (REFUSED.contains(method.getName())
        || (method.getName().equals("rollback") && !toSavepoint)) {
      throw new SQLException(
          "a projection's handler must not call Connection."
              + method.getName()
              + "(): the checkpoint store manages the transaction");
    }
    if (over && method.getDeclaringClass() != Object.class) {
      throw new SQLException(
          "this connection cannot be used after the projection's handler has returned");
    }
    used = true;
    try {
      Object result = method.invoke(connection, arguments);
      if (result instanceof Statement statement) {
        statements.add(statement);
        limit(statement);
      }
      return result;
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  /** A socket timeout would leave the statement running in the database, with its locks. */
  private void limit(Statement statement) throws SQLException {
    try {
      int seconds = connection.getNetworkTimeout() / 1_000;
      if (seconds > 1 && statement.getQueryTimeout() == 0) {
        statement.setQueryTimeout(seconds - 1);
      }
    } catch (SQLFeatureNotSupportedException noSocketTimeout) {
      // The handler timeout still applies.
    }
  }
}
