package io.varve.node.disk;

import io.varve.statemachine.DamageListener;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What was found damaged on this node's disk since it was last given a fresh copy. The first
 * finding counts: one is enough to need a copy. Thread-safe.
 */
public final class DiskDamage implements DamageListener {

  private static final Logger LOG = LoggerFactory.getLogger(DiskDamage.class);

  private volatile @Nullable String found;
  private volatile Runnable listener = () -> {};

  /** Calls back when something is found; must be short. */
  public void tell(Runnable heard) {
    listener = heard;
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

  /** For people; empty = nothing was found. */
  public Optional<String> found() {
    return Optional.ofNullable(found);
  }

  /** A fresh copy begins. */
  public void forget() {
    found = null;
  }
}
