package io.varve.client.internal.text;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Warns when a program exits by itself while work runs on the client's daemon threads. */
public final class ExitWarning {
  /** How long another shutdown hook, such as Spring's, gets to close the work after System.exit. */
  private static final long GRACE_MILLIS = 2_000;

  private ExitWarning() {}

  /** Watches some work until it is done. Thread-safe. */
  public static void until(CompletableFuture<?> done, String what) {
    Thread hook = new Thread(() -> warn(done, what), "varve-exit-warning");
    unlessExiting(() -> Runtime.getRuntime().addShutdownHook(hook));
    var _ =
        done.whenComplete((result, failure) ->
            unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(hook)));
  }

  private static void unlessExiting(Runnable changeHooks) {
    try {
      changeHooks.run();
    } catch (IllegalStateException exiting) {
      // The hooks have started, and can no longer change.
    }
  }

  /** A signal is the usual way to stop a service, and takes neither of these paths. */
  private static void warn(CompletableFuture<?> done, String what) {
    // A main method that has waited for the work can end before this hook is removed.
    boolean wasDone = done.isDone();
    boolean mainReturned = isRunning("java.lang.Shutdown", "shutdown");
    if (!wasDone && (mainReturned || (isRunning("java.lang.Runtime", "exit") && !endsSoon(done)))) {
      // The logging system may already have stopped.
      Warnings.print(
          "the process exits while {} is running: wait for it with done().join(), or close it first",
          what);
    }
  }

  private static boolean endsSoon(CompletableFuture<?> done) {
    return done.handle((result, failure) -> true)
        .completeOnTimeout(false, GRACE_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private static boolean isRunning(String type, String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .anyMatch(
            frame -> frame.getClassName().equals(type) && frame.getMethodName().equals(method));
  }
}
