package io.varve.node.raft;

import java.lang.reflect.Field;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;

/**
 * Keeps a listener from a deadlock when it becomes a voter. Ratis then waits for the listener's
 * timer thread to end, holding the lock which that thread wants if it has just woken.
 */
final class ListenerTimer {
  private ListenerTimer() {}

  /**
   * Has Ratis take the timer of a listener for ended; the timer does nothing once it is stopped.
   */
  static void doNotAwait(RaftServer.Division own) {
    if (!own.getInfo().isListener()) {
      return;
    }
    try {
      Object timer = ((AtomicReference<?>) field(field(own, "role"), "followerState")).get();
      if (timer != null) {
        ((CompletableFuture<?>) field(timer, "stopped")).complete(null);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this is not the Ratis that Varve was built for", e);
    }
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }
}
