package io.varve.client.localfirst;

/** A handle for removing a listener. Thread-safe. */
@FunctionalInterface
public interface Registration extends AutoCloseable {

  /** Removes the listener. A notification already in progress may still complete. Idempotent. */
  @Override
  void close();
}
