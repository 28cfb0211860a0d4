package io.varve.client.internal.text;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds out whether some code looks into a decoded event. Each instance is for one thread. */
public final class AccessProbe {
  private static final ThreadLocal<@Nullable AccessProbe> CURRENT = new ThreadLocal<>();

  private boolean accessed;

  /** Called by the event's accessors. */
  public static void onAccess() {
    AccessProbe probe = CURRENT.get();
    if (probe != null) {
      probe.accessed = true;
    }
  }

  public <R> R watch(Supplier<R> code) {
    AccessProbe outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return code.get();
    } finally {
      CURRENT.set(outer);
    }
  }

  public boolean wasAccessed() {
    return accessed;
  }
}
