package io.varve.node.raft;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the Raft log's segment files before Ratis opens them.
 *
 * <p>Ratis assumes that all it reads from the open segment is durable. But the process may have
 * died before the fsync, or the fsync may have failed, after which a second one succeeds and proves
 * nothing. So the segment is replaced by a synced copy of its complete entries. A torn last entry
 * is dropped: it was never acknowledged. Renames and deletions that a power cut undid are repeated.
 */
public final class RaftLogFiles {

  private static final Logger LOG = LoggerFactory.getLogger(RaftLogFiles.class);

  private static final Pattern CLOSED = Pattern.compile("log_(\\d+)-(\\d+)");
  private static final Pattern OPEN = Pattern.compile("log_inprogress_(\\d+)");
  private static final Pattern FIRST_INDEX = Pattern.compile("log_(?:inprogress_)?(\\d+)");
  private static final String COPY = "settled.tmp";
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  private static final int BUFFER_BYTES = 1 << 18;

  private final Path directory;

  /**
   * @param directory Ratis's directory {@code current}
   */
  public RaftLogFiles(Path directory) {
    this.directory = directory;
  }

  private record Segment(Path path, long first, long last) {}

  /** The entries that a log holds; {@code last} is less than {@code first} when there are none. */
  record Range(long first, long last) {}

  /** The disk has lost entries that this node has acknowledged. */
  static final class LostEntriesException extends Exception {
    private static final long serialVersionUID = 1L;

    LostEntriesException(String message) {
      super(message);
    }
  }

  /**
   * Recovers the log. The result is durable on return.
   *
   * @param synced the highest index known to have been synced, −1 = unknown
   * @param snapshot the index of the newest snapshot, −1 = none
   * @throws LostEntriesException if acknowledged entries are missing
   * @throws IOException if the files cannot be read or written
   */
  Range settle(long synced, long snapshot) throws LostEntriesException, IOException {
    Files.deleteIfExists(directory.resolve(COPY));
    List<Segment> segments = new ArrayList<>();
    NavigableMap<Long, Path> open = new TreeMap<>();
    for (Path path : FileTrees.children(directory)) {
      String name = path.getFileName().toString();
      Matcher closed = CLOSED.matcher(name);
      Matcher inProgress = OPEN.matcher(name);
      if (closed.matches()) {
        segments.add(
            new Segment(path, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2))));
      } else if (inProgress.matches()) {
        open.put(Long.valueOf(inProgress.group(1)), path);
      }
    }
    for (Map.Entry<Long, Path> file : open.entrySet()) {
      boolean newest = file.getKey().equals(open.lastKey());
      rewrite(file.getValue(), file.getKey(), newest, synced)
          .filter(segment -> !segments.contains(segment))
          .ifPresent(segments::add);
    }
    segments.sort(Comparator.comparingLong(Segment::first).thenComparingLong(Segment::last));
    dropPurged(segments, snapshot);
    dropUnconfirmed(segments, synced);
    dropCovered(segments, snapshot);
    FileTrees.syncDirectory(directory);
    long first = segments.isEmpty() ? snapshot + 1 : segments.get(0).first();
    long last = segments.isEmpty() ? snapshot : segments.get(segments.size() - 1).last();
    if (Math.max(last, snapshot) < synced) {
      throw new LostEntriesException(
          "the Raft log was once synced up to index "
              + synced
              + ", but its complete entries end at "
              + last);
    }
    return new Range(first, last);
  }

  /**
   * Reads entries in order, starting at {@code from}, until one is missing or corrupt. Read-only.
   */
  void forEachEntry(long from, Consumer<LogEntryProto> action) throws IOException {
    NavigableMap<Long, Path> files = new TreeMap<>();
    for (Path path : FileTrees.children(directory)) {
      for (Pattern kind : List.of(CLOSED, OPEN)) {
        Matcher name = kind.matcher(path.getFileName().toString());
        if (name.matches()) {
          files.put(Long.valueOf(name.group(1)), path);
        }
      }
    }
    Long first = files.floorKey(from);
    while (first != null && files.containsKey(first)) {
      Path path = files.remove(first);
      try (InputStream file = new BufferedInputStream(Files.newInputStream(path), BUFFER_BYTES)) {
        first =
            1
                + readEntries(
                    path,
                    first,
                    file,
                    (entry, bytes) -> {
                      if (entry.getIndex() >= from) {
                        action.accept(entry);
                      }
                    });
      }
    }
  }

  /** Whether {@code file} is a log segment that starts at or before {@code index}. */
  static boolean beginsBy(Path file, long index) {
    Matcher name = FIRST_INDEX.matcher(file.getFileName().toString());
    return name.lookingAt() && Long.parseLong(name.group(1)) <= index;
  }

  /** The closed segments, each of which must hold the index range in its name. */
  public List<CheckedFile> closedFiles() {
    return List.copyOf(closed());
  }

  /** The closed segments in index order. */
  private List<ClosedFile> closed() {
    List<ClosedFile> files = new ArrayList<>();
    for (Path path : FileTrees.children(directory)) {
      Matcher closed = CLOSED.matcher(path.getFileName().toString());
      if (closed.matches()) {
        files.add(
            new ClosedFile(path, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2))));
      }
    }
    files.sort(Comparator.comparingLong(ClosedFile::first));
    return files;
  }

  /** Scans the closed segments, and describes the first corrupt one. */
  Optional<String> damagedFile() {
    return damaged(closed()).map(Damaged::why);
  }

  /** Like {@link #damagedFile}, but scans only the segment with {@code index} and the next. */
  Optional<String> damagedFileAt(long index) {
    return damaged(closed().stream().filter(file -> file.last >= index).limit(2).toList())
        .map(Damaged::why);
  }

  /**
   * Scans the closed segments. Deletes the first corrupt one and all before it, if the snapshot
   * covers them.
   *
   * @return whether any were deleted
   */
  boolean dropDamaged(long snapshot) throws IOException {
    Optional<Damaged> damaged = damaged(closed()).filter(found -> found.file.last <= snapshot);
    if (damaged.isEmpty()) {
      return false;
    }
    for (ClosedFile file : closed()) {
      if (file.last <= damaged.get().file.last) {
        LOG.warn("deleting {}, which the snapshot covers: {}", file.path, damaged.get().why);
        Files.delete(file.path);
      }
    }
    FileTrees.syncDirectory(directory);
    return true;
  }

  private record Damaged(ClosedFile file, String why) {}

  private static Optional<Damaged> damaged(List<ClosedFile> files) {
    for (ClosedFile file : files) {
      try {
        file.check(read -> {});
      } catch (CorruptStoreException e) {
        return Optional.of(new Damaged(file, e.getMessage()));
      } catch (IOException e) {
        LOG.warn("cannot open {}", file.path(), e);
      }
    }
    return Optional.empty();
  }

  private record ClosedFile(Path path, long first, long last) implements CheckedFile {

    @Override
    public void check(LongConsumer onRead) throws IOException {
      long whole;
      try (InputStream file = Files.newInputStream(path);
          InputStream from = new BufferedInputStream(counting(file, onRead), BUFFER_BYTES)) {
        whole = copyEntries(path, first, from, OutputStream.nullOutputStream());
      } catch (FileSystemException | ClosedChannelException e) {
        throw e;
      } catch (IOException e) {
        throw new CorruptStoreException("cannot read " + path + ": " + e.getMessage(), e);
      }
      if (whole < last) {
        throw new CorruptStoreException(path + " is damaged after index " + whole);
      }
    }

    private static InputStream counting(InputStream file, LongConsumer onRead) {
      return new FilterInputStream(file) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          int read = super.read(bytes, offset, length);
          onRead.accept(Math.max(0, read));
          return read;
        }
      };
    }
  }

  /**
   * Replaces an open segment by a synced copy of its complete entries.
   *
   * @param newest whether this is the last segment; any other was closed, and a power cut undid its
   *     rename
   * @param synced if the last segment ends before this index, it is left untouched for diagnosis
   */
  private Optional<Segment> rewrite(Path path, long first, boolean newest, long synced)
      throws IOException {
    Path copy = directory.resolve(COPY);
    long last;
    try (InputStream from = new BufferedInputStream(Files.newInputStream(path), BUFFER_BYTES);
        FileChannel channel =
            FileChannel.open(copy, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      OutputStream to = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
      last = copyEntries(path, first, from, to);
      to.flush();
      channel.force(true);
    }
    if (newest && last < synced) {
      Files.delete(copy);
      return Optional.of(new Segment(path, first, last));
    }
    if (last < first) {
      Files.delete(copy);
      Files.delete(path);
      return Optional.empty();
    }
    Path target = newest ? path : directory.resolve("log_" + first + "-" + last);
    Files.move(copy, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    if (!newest) {
      Files.delete(path);
    }
    return Optional.of(new Segment(target, first, last));
  }

  /** Copies entries until one is incomplete; returns the last index copied. */
  private static long copyEntries(Path path, long first, InputStream from, OutputStream to)
      throws IOException {
    to.write(HEADER);
    return readEntries(path, first, from, (entry, bytes) -> to.write(bytes));
  }

  /** Receives an entry and its raw frame. */
  private interface EntrySink {
    void take(LogEntryProto entry, byte[] bytes) throws IOException;
  }

  private static long readEntries(Path path, long first, InputStream from, EntrySink to)
      throws IOException {
    long last = first - 1;
    long left = Files.size(path) - HEADER.length;
    if (!Arrays.equals(from.readNBytes(HEADER.length), HEADER)) {
      return last;
    }
    while (true) {
      Optional<Frame> frame = Frame.read(from, left);
      if (frame.isEmpty()) {
        return last;
      }
      LogEntryProto entry = frame.get().entry();
      long index = entry.getIndex();
      if (index != last + 1) {
        LOG.warn("{}: entry {} follows entry {}; ignoring the rest of the file", path, index, last);
        return last;
      }
      to.take(entry, frame.get().bytes);
      left -= frame.get().bytes.length;
      last = index;
    }
  }

  /** An entry on disk: its length as a varint, its bytes, and the CRC-32C of both. */
  private static final class Frame {

    private static final int MAX_LENGTH_BYTES = 5;

    private final byte[] bytes;

    /** The size of the length prefix. */
    private final int lengthBytes;

    private Frame(byte[] bytes, int lengthBytes) {
      this.bytes = bytes;
      this.lengthBytes = lengthBytes;
    }

    /**
     * Reads the next frame; empty at the end, or if the frame is torn or corrupt.
     *
     * @param left the bytes remaining in the file
     */
    static Optional<Frame> read(InputStream from, long left) throws IOException {
      byte[] prefix = new byte[MAX_LENGTH_BYTES];
      int lengthBytes = 0;
      long length = 0;
      int next;
      do {
        next = from.read();
        // The file is preallocated with zeros, and no entry has length 0.
        boolean filling = lengthBytes == 0 && next == 0;
        if (next < 0 || filling || lengthBytes == MAX_LENGTH_BYTES) {
          return Optional.empty();
        }
        prefix[lengthBytes] = (byte) next;
        length |= (long) (next & 0x7f) << (7 * lengthBytes);
        lengthBytes++;
      } while ((next & 0x80) != 0);
      if (lengthBytes + length + Integer.BYTES > left) {
        return Optional.empty();
      }
      byte[] bytes = Arrays.copyOf(prefix, lengthBytes + (int) length + Integer.BYTES);
      int rest = bytes.length - lengthBytes;
      if (from.readNBytes(bytes, lengthBytes, rest) < rest) {
        return Optional.empty();
      }
      int checked = bytes.length - Integer.BYTES;
      CRC32C crc = new CRC32C();
      crc.update(bytes, 0, checked);
      return ByteBuffer.wrap(bytes).getInt(checked) == (int) crc.getValue()
          ? Optional.of(new Frame(bytes, lengthBytes))
          : Optional.empty();
    }

    LogEntryProto entry() throws IOException {
      return LogEntryProto.parseFrom(
          UnsafeByteOperations.unsafeWrap(
              bytes, lengthBytes, bytes.length - lengthBytes - Integer.BYTES));
    }
  }

  /** Deletes purged segments that reappeared after a power cut. */
  private static void dropPurged(List<Segment> segments, long snapshot) throws IOException {
    for (int i = segments.size() - 2; i >= 0; i--) {
      Segment segment = segments.get(i);
      if (segment.last() + 1 < segments.get(i + 1).first() && segment.last() <= snapshot) {
        deleteCovered(segments.subList(0, i + 1), snapshot);
        return;
      }
    }
  }

  /**
   * Deletes all segments if they end before the snapshot: the node stopped between installing it
   * and resetting its log. Ratis would reject the entries after the snapshot.
   */
  private static void dropCovered(List<Segment> segments, long snapshot) throws IOException {
    if (!segments.isEmpty() && segments.get(segments.size() - 1).last() < snapshot) {
      deleteCovered(segments, snapshot);
    }
  }

  private static void deleteCovered(List<Segment> segments, long snapshot) throws IOException {
    for (Segment covered : segments) {
      LOG.info("deleting {}, which the snapshot at {} covers", covered.path(), snapshot);
      Files.delete(covered.path());
    }
    segments.clear();
  }

  /** Deletes the segments after a discontinuity: their directory entries were never synced. */
  private static void dropUnconfirmed(List<Segment> segments, long synced)
      throws LostEntriesException, IOException {
    for (int i = 1; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long before = segments.get(i - 1).last();
      if (segment.first() != before + 1) {
        if (segment.first() <= synced) {
          throw new LostEntriesException(
              "the Raft log was once synced up to index "
                  + synced
                  + ", but what follows index "
                  + before
                  + " begins at "
                  + segment.first());
        }
        List<Segment> rest = segments.subList(i, segments.size());
        for (Segment unconfirmed : rest) {
          LOG.info("deleting {}, which does not follow index {}", unconfirmed.path(), before);
          Files.delete(unconfirmed.path());
        }
        rest.clear();
      }
    }
  }
}
