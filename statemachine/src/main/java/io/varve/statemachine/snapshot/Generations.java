package io.varve.statemachine.snapshot;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.DamageListener;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.StoreCore;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest generation of a store, which reads go to, and older ones, kept open for as long as a
 * cursor needs them.
 */
final class Generations implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Generations.class);

  private final DamageListener damage;
  private volatile Generation current;
  private volatile boolean closed;

  Generations(StoreCore core, DamageListener damage) {
    this.damage = damage;
    this.current = new Generation(core);
  }

  /** From now on, reads go to another core. The old one is closed after its last cursor. */
  void switchTo(StoreCore core, Runnable afterClose) {
    Generation old = current;
    old.afterClose = afterClose;
    current = new Generation(core);
    old.release();
  }

  /** Stops reporting corruption of the current generation, which is about to be replaced. */
  void giveUp() {
    current.givenUp = true;
  }

  @Override
  public void close() {
    closed = true;
    // Cursors may still be open: the core itself waits for them.
    current.closeNow();
  }

  /** Closes a core, tolerating a failed final flush, since the Raft log has the same data. */
  static void close(StoreCore core) {
    try {
      core.close();
    } catch (StoreDiskException | CorruptStoreException e) {
      LOG.warn("the store was closed without its last flush: {}", e.getMessage());
    }
  }

  private Generation acquire() {
    while (true) {
      Generation generation = current;
      if (generation.tryAcquire()) {
        return generation;
      }
      if (closed) {
        throw new LogClosedException();
      }
      // Otherwise it was retired between the two lines above, and there is a newer one.
    }
  }

  <T> T read(Function<StoreCore, T> query) {
    Generation generation = acquire();
    try {
      return reportingDamage(generation, () -> query.apply(generation.core));
    } finally {
      generation.release();
    }
  }

  /** Runs a read, and reports corruption to the listener. */
  private <T> T reportingDamage(Generation generation, Supplier<T> read) {
    try {
      return read.get();
    } catch (CorruptStoreException e) {
      if (!generation.givenUp) {
        damage.damaged("the store", e);
      }
      throw e;
    }
  }

  EventCursor open(Function<StoreCore, EventCursor> query) {
    Generation generation = acquire();
    try {
      return new HoldingCursor(
          reportingDamage(generation, () -> query.apply(generation.core)), generation);
    } catch (RuntimeException | Error e) {
      generation.release();
      throw e;
    }
  }

  /** A reference-counted core. Being the current generation counts as one reference. */
  private static final class Generation {
    private final StoreCore core;
    private volatile Runnable afterClose = () -> {};
    private volatile boolean givenUp;
    private int users = 1;
    private boolean closed;

    Generation(StoreCore core) {
      this.core = core;
    }

    synchronized boolean tryAcquire() {
      if (users == 0 || closed) {
        return false;
      }
      users++;
      return true;
    }

    void release() {
      synchronized (this) {
        users--;
        if (users > 0 || closed) {
          return;
        }
        closed = true;
      }
      Generations.close(core);
      afterClose.run();
    }

    void closeNow() {
      synchronized (this) {
        if (closed) {
          return;
        }
        closed = true;
      }
      Generations.close(core);
    }
  }

  /** A cursor that keeps its generation open. */
  private final class HoldingCursor implements EventCursor {
    private final EventCursor cursor;
    private final Generation generation;
    private boolean closed;

    HoldingCursor(EventCursor cursor, Generation generation) {
      this.cursor = cursor;
      this.generation = generation;
    }

    @Override
    public Optional<StoredEvent> next() {
      return reportingDamage(generation, cursor::next);
    }

    @Override
    public boolean look() {
      return reportingDamage(generation, cursor::look);
    }

    @Override
    public long lookedAt() {
      return cursor.lookedAt();
    }

    @Override
    public long head() {
      return cursor.head();
    }

    @Override
    public void close() {
      if (closed) {
        return;
      }
      closed = true;
      try {
        cursor.close();
      } finally {
        generation.release();
      }
    }
  }
}
