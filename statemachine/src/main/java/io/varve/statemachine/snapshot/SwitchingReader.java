package io.varve.statemachine.snapshot;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Filter;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.DamageListener;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.StoreCore;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the newest generation of a store, and keeps older ones open for as long as a cursor needs
 * them.
 */
final class SwitchingReader implements LogReader, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SwitchingReader.class);

  private final DamageListener damage;
  private volatile Generation current;
  private volatile boolean closed;

  SwitchingReader(StoreCore core, Runnable afterClose, DamageListener damage) {
    this.damage = damage;
    this.current = new Generation(core, afterClose);
  }

  /** From now on, reads go to another core. The old one is closed after its last cursor. */
  void switchTo(StoreCore core, Runnable afterClose) {
    Generation old = current;
    old.afterClose = afterClose;
    current = new Generation(core, () -> {});
    old.release();
  }

  /** What is read now is known to be damaged, and another core will take its place. */
  void giveUp() {
    current.givenUp = true;
  }

  @Override
  public void close() {
    closed = true;
    // Cursors may still be open: the core itself waits for them.
    current.closeNow();
  }

  /** Closes a core, whether or not its disk takes the last flush: the Raft log has it, too. */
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

  private <T> T read(Function<LogReader, T> query) {
    Generation generation = acquire();
    try {
      return telling(generation, () -> query.apply(generation.core.reader()));
    } finally {
      generation.release();
    }
  }

  /** Reads, and passes on what is said about damage. */
  private <T> T telling(Generation generation, Supplier<T> read) {
    try {
      return read.get();
    } catch (CorruptStoreException e) {
      if (!generation.givenUp) {
        damage.damaged("the store", e);
      }
      throw e;
    }
  }

  private EventCursor open(Function<LogReader, EventCursor> query) {
    Generation generation = acquire();
    try {
      return new HoldingCursor(
          telling(generation, () -> query.apply(generation.core.reader())), generation);
    } catch (RuntimeException | Error e) {
      generation.release();
      throw e;
    }
  }

  @Override
  public long head() {
    return read(LogReader::head);
  }

  @Override
  public long recordedMicros() {
    return read(LogReader::recordedMicros);
  }

  @Override
  public long appliedIndex() {
    return read(LogReader::appliedIndex);
  }

  @Override
  public ByteString logIdentity() {
    return read(LogReader::logIdentity);
  }

  @Override
  public long version(String source) {
    return read(reader -> reader.version(source));
  }

  @Override
  public SourcePage.ListedSource newest(String source) {
    return read(reader -> reader.newest(source));
  }

  @Override
  public Lookup event(long position) {
    return read(reader -> reader.event(position));
  }

  @Override
  public Optional<Long> position(String source, long version) {
    return read(reader -> reader.position(source, version));
  }

  @Override
  public Optional<Outcome.Appended> append(UUID id) {
    return read(reader -> reader.append(id));
  }

  @Override
  public int formatLevel() {
    return read(LogReader::formatLevel);
  }

  @Override
  public long dedupWindow() {
    return read(LogReader::dedupWindow);
  }

  @Override
  public LatestPage latest(
      String source, String keyPrefix, String afterKey, int mostEvents, long mostBytes) {
    return read(reader -> reader.latest(source, keyPrefix, afterKey, mostEvents, mostBytes));
  }

  @Override
  public SourcePage sources(String prefix, String afterSource, int most) {
    return read(reader -> reader.sources(prefix, afterSource, most));
  }

  @Override
  public long positionAt(long recordedMicros) {
    return read(reader -> reader.positionAt(recordedMicros));
  }

  @Override
  public long lastSequence(String clientId, String bufferId) {
    return read(reader -> reader.lastSequence(clientId, bufferId));
  }

  @Override
  public Optional<ByteString> chainHash(long position) {
    return read(reader -> reader.chainHash(position));
  }

  @Override
  public StoreStatistics statistics() {
    return read(LogReader::statistics);
  }

  @Override
  public List<CheckedFile> files() {
    return read(LogReader::files);
  }

  @Override
  public EventCursor log(long fromPosition, Direction direction) {
    return open(reader -> reader.log(fromPosition, direction));
  }

  @Override
  public EventCursor source(String source, long fromVersion, Direction direction) {
    return open(reader -> reader.source(source, fromVersion, direction));
  }

  @Override
  public EventCursor filter(Filter filter, long fromPosition, Direction direction) {
    return open(reader -> reader.filter(filter, fromPosition, direction));
  }

  /** A core and how many use it: itself being current counts as one. */
  private static final class Generation {
    private final StoreCore core;
    private volatile Runnable afterClose;
    private volatile boolean givenUp;
    private int users = 1;
    private boolean closed;

    Generation(StoreCore core, Runnable afterClose) {
      this.core = core;
      this.afterClose = afterClose;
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
      SwitchingReader.close(core);
      afterClose.run();
    }

    void closeNow() {
      synchronized (this) {
        if (closed) {
          return;
        }
        closed = true;
      }
      SwitchingReader.close(core);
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
      return telling(generation, cursor::next);
    }

    @Override
    public boolean look() {
      return telling(generation, cursor::look);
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
