package io.varve.cli.command;

import java.util.concurrent.CountDownLatch;

/** Shutdown handling for commands that run until stopped. */
public interface Lifetime {

  /** Registers a callback for Ctrl-C and SIGTERM. Such a shutdown exits with 0. */
  void onStop(Runnable stop);

  /** Blocks until the command is stopped and the {@link #onStop} callback has run. */
  void awaitStop() throws InterruptedException;

  /** Uses JVM shutdown hooks. */
  final class OfProcess implements Lifetime {
    private volatile boolean ended;

    @Override
    public void onStop(Runnable stop) {
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(
                  () -> {
                    if (ended) {
                      return;
                    }
                    stop.run();
                    // Otherwise the JVM would end with 128 + the signal's number: a failure.
                    Runtime.getRuntime().halt(ExitCode.DONE.code());
                  },
                  "varve-stop"));
    }

    /** Never returns: the process ends first. */
    @Override
    public void awaitStop() throws InterruptedException {
      new CountDownLatch(1).await();
    }

    /** Exits the process without running the {@link #onStop} callbacks. */
    public void exit(int code) {
      ended = true;
      System.exit(code);
    }
  }
}
