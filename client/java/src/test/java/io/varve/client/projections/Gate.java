package io.varve.client.projections;

import io.varve.client.RealNode;
import io.varve.client.VarveClient;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import javax.sql.DataSource;

/**
 * Pauses a runner as SIGSTOP pauses a process: while the gate is closed, the runner's calls to the
 * log and the database block.
 */
final class Gate {

  private boolean closed;
  private int waiting;

  synchronized void close() {
    closed = true;
  }

  synchronized void open() {
    closed = false;
    notifyAll();
  }

  /** Returns the number of blocked threads. */
  synchronized int waiting() {
    return waiting;
  }

  synchronized void pass() {
    waiting++;
    try {
      while (closed) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } finally {
      waiting--;
    }
  }

  /**
   * Returns a new client. It cannot be shared with the test or other runners, because a runner also
   * calls it from callbacks, so a closed gate may block the client's own threads.
   */
  VarveClient before(RealNode node) {
    return proxy(VarveClient.class, node.client(), method -> true);
  }

  DataSource before(DataSource dataSource) {
    return proxy(DataSource.class, dataSource, method -> method.equals("getConnection"));
  }

  /** Gates {@code commit()}, to pause in the middle of a transaction. */
  Connection before(Connection connection) {
    return proxy(Connection.class, connection, method -> method.equals("commit"));
  }

  private interface Stops {
    boolean at(String method);
  }

  private <T> T proxy(Class<T> type, T delegate, Stops stops) {
    return type.cast(
        Proxy.newProxyInstance(
            Gate.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (stops.at(method.getName())) {
                pass();
              }
              try {
                return method.invoke(delegate, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
