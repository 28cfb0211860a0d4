package io.varve.node.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A persistent watermark: the index up to which the Raft log was synced. A power cut may tear only
 * unacknowledged entries, which lie above it. A missing or corrupt entry at or below it means a
 * lost disk.
 *
 * <p>The mark is written after the log's sync and is not synced itself, since a stale mark is still
 * a valid lower bound. It is lowered and synced before the log is truncated.
 *
 * <p>A second instance records the commit index.
 *
 * <p>The file has two 20-byte slots, written alternately so that one survives a torn write. Each
 * holds a sequence number, the index, and the CRC-32C of both. Thread-safe.
 */
public final class SyncedMark implements AutoCloseable {

  public static final long NONE = -1;

  private static final Logger LOG = LoggerFactory.getLogger(SyncedMark.class);

  /** Puts each slot in its own sector, the disk's unit of writing. */
  private static final int PLACE_DISTANCE = 4096;

  private static final int PLACE_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /** Not a channel: Ratis's threads move the mark, and an interrupt would close it for good. */
  private final RandomAccessFile file;

  private final byte[] slot = new byte[PLACE_BYTES];
  private long writes;
  private long index;

  /** Caps the mark during a truncation, while Ratis still reports the old flush index. */
  private long ceiling = Long.MAX_VALUE;

  private SyncedMark(RandomAccessFile file, long writes, long index) {
    this.file = file;
    this.writes = writes;
    this.index = index;
  }

  /** Opens or creates the mark. Its index is {@link #NONE} if no slot is valid. */
  public static SyncedMark open(Path path) throws IOException {
    RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
    try {
      SyncedMark mark = new SyncedMark(file, 0, NONE);
      mark.read(0);
      mark.read(1);
      return mark;
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Reads a mark without writing; {@link #NONE} if there is none. */
  public static long peek(Path path) throws IOException {
    if (Files.notExists(path)) {
      return NONE;
    }
    try (SyncedMark mark = new SyncedMark(new RandomAccessFile(path.toFile(), "r"), 0, NONE)) {
      mark.read(0);
      mark.read(1);
      return mark.index();
    }
  }

  private void read(int place) throws IOException {
    long offset = (long) place * PLACE_DISTANCE;
    if (file.length() < offset + PLACE_BYTES) {
      return;
    }
    file.seek(offset);
    file.readFully(slot);
    ByteBuffer buffer = ByteBuffer.wrap(slot);
    long number = buffer.getLong();
    long marked = buffer.getLong();
    if (buffer.getInt() == checksum(number, marked) && number > writes) {
      writes = number;
      index = marked;
    }
  }

  private static int checksum(long number, long marked) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(2 * Long.BYTES).putLong(number).putLong(marked).flip());
    return (int) crc.getValue();
  }

  /** The newest index that is known to have been synced. */
  public synchronized long index() {
    return index;
  }

  /**
   * Moves the mark to the log's flush index.
   *
   * @param synced read under the lock, so that no truncation can intervene
   */
  public synchronized void follow(LongSupplier synced) {
    long now = synced.getAsLong();
    if (now == ceiling) {
      // Ratis reports exactly this index once the truncation is done.
      ceiling = Long.MAX_VALUE;
    }
    long next = Math.min(now, ceiling);
    if (next == index) {
      return;
    }
    boolean lower = next < index;
    try {
      write(next);
      if (lower) {
        file.getFD().sync();
      }
    } catch (IOException e) {
      // A stale mark is still valid. The log's own writes will detect a failed disk.
      LOG.debug("cannot move the mark to {}", next, e);
    }
  }

  /** Lowers the mark before the log is truncated from {@code first}. Durable on return. */
  public synchronized void lowerBelow(long first) throws IOException {
    ceiling = Math.min(ceiling, first - 1);
    if (index >= first) {
      write(first - 1);
      file.getFD().sync();
    }
  }

  /** Resets the mark for a new log. Durable on return. */
  public synchronized void reset() throws IOException {
    ceiling = Long.MAX_VALUE;
    write(NONE);
    file.getFD().sync();
  }

  private void write(long next) throws IOException {
    long number = writes + 1;
    ByteBuffer.wrap(slot).putLong(number).putLong(next).putInt(checksum(number, next));
    file.seek(number % 2 * PLACE_DISTANCE);
    file.write(slot);
    writes = number;
    index = next;
  }

  @Override
  public synchronized void close() {
    try {
      file.close();
    } catch (IOException e) {
      LOG.debug("cannot close the mark", e);
    }
  }
}
