package io.varve.node.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Up to which index the Raft log was synced, kept beside it. A power cut may tear entries above the
 * mark, which nobody counted on; one at or below it that is missing or damaged is a lost disk.
 *
 * <p>The mark is written after the sync that it describes and is not synced itself: an older one
 * says less, but nothing false. It is lowered, and synced, before entries below it are removed.
 *
 * <p>A second mark of this kind says up to which index entries are known to be committed.
 *
 * <p>The file has two places of 20 bytes, written in turn, so that a torn write leaves the other: a
 * number that rises with each write, the index, and the CRC-32C of both. Thread-safe.
 */
public final class SyncedMark implements AutoCloseable {

  public static final long NONE = -1;

  private static final Logger LOG = LoggerFactory.getLogger(SyncedMark.class);

  /** Each place lies in a sector of its own: a disk writes sectors whole. */
  private static final int PLACE_DISTANCE = 4096;

  private static final int PLACE_BYTES = 2 * Long.BYTES + Integer.BYTES;

  private final FileChannel file;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(PLACE_BYTES);
  private long writes;
  private long index;

  /** While entries wait to be removed, Ratis still says that they are synced. */
  private long ceiling = Long.MAX_VALUE;

  private SyncedMark(FileChannel file, long writes, long index) {
    this.file = file;
    this.writes = writes;
    this.index = index;
  }

  /** Opens the mark, {@link #NONE} if there is none yet or none that can be read. */
  public static SyncedMark open(Path path) throws IOException {
    FileChannel file =
        FileChannel.open(
            path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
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

  /** What a mark says, without writing anything; {@link #NONE} if there is none. */
  public static long peek(Path path) throws IOException {
    try (SyncedMark mark = new SyncedMark(FileChannel.open(path), 0, NONE)) {
      mark.read(0);
      mark.read(1);
      return mark.index();
    } catch (NoSuchFileException e) {
      return NONE;
    }
  }

  private void read(int place) throws IOException {
    buffer.clear();
    while (buffer.hasRemaining()) {
      if (file.read(buffer, (long) place * PLACE_DISTANCE + buffer.position()) < 0) {
        return;
      }
    }
    buffer.flip();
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
   * Notes how far the log is synced.
   *
   * @param synced what the log says of itself, asked here so that no removal comes in between
   */
  public synchronized void follow(LongSupplier synced) {
    long now = synced.getAsLong();
    if (now == ceiling) {
      // Ratis says exactly this when it has removed the entries.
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
        file.force(true);
      }
    } catch (IOException e) {
      // An old mark is a true one. If the disk is at fault, the log's own writes will tell.
      LOG.debug("cannot move the mark to {}", next, e);
    }
  }

  /** Entries from this one on are about to be removed. Durable when it returns. */
  public synchronized void lowerBelow(long first) throws IOException {
    ceiling = Math.min(ceiling, first - 1);
    if (index >= first) {
      write(first - 1);
      file.force(true);
    }
  }

  /** Forgets everything: another log begins. Durable when it returns. */
  public synchronized void reset() throws IOException {
    ceiling = Long.MAX_VALUE;
    write(NONE);
    file.force(true);
  }

  private void write(long next) throws IOException {
    long number = writes + 1;
    buffer.clear();
    buffer.putLong(number).putLong(next).putInt(checksum(number, next)).flip();
    long place = number % 2 * PLACE_DISTANCE;
    while (buffer.hasRemaining()) {
      file.write(buffer, place + buffer.position());
    }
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
