package io.varve.node.disk;

import io.varve.statemachine.DamageListener;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the first corruption found on this node's disk since its last refill. One finding is
 * enough to require another refill. Thread-safe.
 */
public final class DiskDamage implements DamageListener {

  private static final Logger LOG = LoggerFactory.getLogger(DiskDamage.class);

  private volatile @Nullable String found;
  private volatile Runnable listener = () -> {};

  /** Sets the callback for detected corruption. It must return quickly. */
  public void onDamage(Runnable callback) {
    listener = callback;
  }

  @Override
  public void damaged(String what, Throwable cause) {
    synchronized (this) {
      if (found != null) {
        return;
      }
      found = what + " is damaged: " + cause.getMessage();
    }
    LOG.error("{} is damaged; the node's peers will be asked for a fresh copy", what, cause);
    listener.run();
  }

  /** A human-readable description of the corruption, if any. */
  public Optional<String> found() {
    return Optional.ofNullable(found);
  }

  /** Clears the finding when a refill starts. */
  public void forget() {
    found = null;
  }
}
