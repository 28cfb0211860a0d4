package io.varve.client.internal.read;

import io.varve.client.ClientClosedException;
import io.varve.client.internal.transport.Nodes;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The reads and subscriptions that end when their client is closed. {@link Nodes} bounds how many
 * there are. Thread-safe.
 */
public final class OpenReads {

  private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Throws {@link ClientClosedException} after {@link #refuseNew}. */
  public void requireClientOpen() {
    if (closed.get()) {
      throw new ClientClosedException("the client is closed");
    }
  }

  public void add(AutoCloseable read) {
    open.add(read);
  }

  public void remove(AutoCloseable read) {
    open.remove(read);
  }

  /** Marks the client as closed; returns false if it was already. */
  public boolean refuseNew() {
    return closed.compareAndSet(false, true);
  }

  public void closeAll() {
    for (AutoCloseable read : open) {
      try {
        read.close();
      } catch (Exception cannotHappen) {
        throw new AssertionError(cannotHappen);
      }
    }
  }
}
