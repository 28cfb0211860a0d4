package io.varve.testkit;

import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes nodes in the background while the next test runs, because Raft idles for a second when
 * stopping. Thread-safe.
 */
final class BackgroundCloser implements VarveExtension.Closed {

  private static final Logger LOG = LoggerFactory.getLogger(BackgroundCloser.class);

  /** Bounded because a closing node still holds its memory. */
  private static final int MAX_CLOSING = 4;

  private final Semaphore slots = new Semaphore(MAX_CLOSING);

  /** Closes a node in the background. Blocks while too many others are closing. */
  void closeSoon(EmbeddedVarve varve) {
    slots.acquireUninterruptibly();
    Thread closing =
        new Thread(
            () -> {
              try {
                varve.close();
              } catch (RuntimeException e) {
                LOG.warn("Cannot close an embedded node", e);
              } finally {
                slots.release();
              }
            },
            "varve-embedded-close");
    closing.start();
  }

  /** Waits until all are closed. */
  @Override
  public void close() {
    slots.acquireUninterruptibly(MAX_CLOSING);
    slots.release(MAX_CLOSING);
  }
}
