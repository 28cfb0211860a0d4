package io.varve.node.read;

import io.varve.node.scheduling.Time;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only sequence of bytes in temporary files, which is trimmed from its start, a file at a
 * time. Addresses start at 1, and are never reused. One thread at a time may append or trim; any
 * may read.
 */
final class SegmentFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentFiles.class);

  /** The JDK copies each transfer through a direct buffer of its size, which the thread keeps. */
  private static final int MAX_TRANSFER_BYTES = 64 << 10;

  /** Left to itself, the kernel would write gigabytes at once, and delay the Raft log's fsyncs. */
  private static final long SYNC_BYTES = 4 << 20;

  /** Creates an empty file, which is gone once it is closed. */
  interface Opener {
    FileChannel open() throws IOException;

    /**
     * Its files are durably unlinked before they are returned, so that a crash or a power cut can
     * leave at most an empty file, which the next call deletes.
     */
    static Opener unlinked(Path directory) {
      Path path = directory.resolve("history-cache");
      return () -> {
        Files.deleteIfExists(path);
        FileChannel file =
            FileChannel.open(
                path,
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        try {
          FileTrees.syncDirectory(directory);
        } catch (UncheckedIOException e) {
          file.close();
          throw e.getCause();
        }
        return file;
      };
    }
  }

  private record Segment(FileChannel file, long createdNanos) {}

  private final Opener opener;
  private final Time time;

  /** By the address of their first byte. */
  private final ConcurrentSkipListMap<Long, Segment> segments = new ConcurrentSkipListMap<>();

  private volatile long end = 1;
  private long synced = end;

  SegmentFiles(Opener opener, Time time) {
    this.opener = opener;
    this.time = time;
  }

  /** The lowest address that has not been trimmed. */
  long start() {
    long ifEmpty = end;
    Map.Entry<Long, Segment> oldest = segments.firstEntry();
    return oldest == null ? ifEmpty : oldest.getKey();
  }

  /** The size of all files. */
  long bytes() {
    long start = start();
    return end - start;
  }

  /** Returns the address of the bytes. They start a new file if the last has reached that size. */
  long append(byte[] bytes, long segmentBytes) throws IOException {
    long address = end;
    if (segments.isEmpty() || address - segments.lastKey() >= segmentBytes) {
      segments.put(address, new Segment(opener.open(), time.nanoTime()));
    }
    Map.Entry<Long, Segment> last = segments.lastEntry();
    FileChannel file = last.getValue().file();
    for (int done = 0; done < bytes.length; ) {
      done += file.write(transfer(bytes, done), address - last.getKey() + done);
    }
    end = address + bytes.length;
    if (end - synced >= SYNC_BYTES || end - last.getKey() >= segmentBytes) {
      file.force(false);
      synced = end;
    }
    return address;
  }

  /** Reads what one call has appended. Throws if it has been trimmed. */
  byte[] read(long address, int length) throws IOException {
    Map.Entry<Long, Segment> segment = segments.floorEntry(address);
    byte[] bytes = new byte[length];
    for (int done = 0; done < length; ) {
      int read =
          segment == null
              ? -1
              : segment
                  .getValue()
                  .file()
                  .read(transfer(bytes, done), address - segment.getKey() + done);
      if (read < 0) {
        throw new EOFException();
      }
      done += read;
    }
    return bytes;
  }

  private static ByteBuffer transfer(byte[] bytes, int from) {
    return ByteBuffer.wrap(bytes, from, Math.min(MAX_TRANSFER_BYTES, bytes.length - from));
  }

  boolean isTrimmed(long address) {
    return segments.floorKey(address) == null;
  }

  /** Deletes the oldest files until the rest is within both limits. */
  void trim(long maxBytes, Duration maxAge) {
    for (Segment oldest : segments.values()) {
      if (bytes() <= maxBytes && time.nanoTime() - oldest.createdNanos() < maxAge.toNanos()) {
        return;
      }
      segments.pollFirstEntry();
      try {
        oldest.file().close();
      } catch (IOException e) {
        LOG.debug("a failed close releases the file too", e);
      }
    }
  }

  /** Deletes all files. */
  void clear() {
    trim(-1, Duration.ZERO);
  }
}
