package io.varve.client.localfirst;

/** Thread utilities. */
final class Threads {

  private Threads() {}

  /** Joins a thread uninterruptibly, then restores the caller's interrupt flag. */
  static void join(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
