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
 * Makes the files of a Raft log what Ratis takes them for, before Ratis reads them.
 *
 * <p>Ratis takes whatever it reads from the open file for synced. It may not be: the process was
 * killed before the sync, or the sync failed, after which a second one would succeed and prove
 * nothing. So the whole entries of the open file are copied, synced, and put in its place. What a
 * power cut left behind them, half an entry, is left out: nobody counted on it. For the same
 * reason, files whose names a power cut took back are brought into line.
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

  /** One file of the log and its entries. */
  private record Segment(Path path, long first, long last) {}

  /** The entries that a log holds; {@code last} is less than {@code first} when there are none. */
  record Range(long first, long last) {}

  /** The log is not what this node has confirmed: the disk has lost something. */
  static final class LostEntriesException extends Exception {
    private static final long serialVersionUID = 1L;

    LostEntriesException(String message) {
      super(message);
    }
  }

  /**
   * Settles what lies there. Durable when it returns.
   *
   * @param synced up to which index the log was once synced, −1 = not known
   * @param snapshot the index of the newest snapshot, −1 = none
   * @return what the log holds
   * @throws LostEntriesException if this cannot be the log that this node has confirmed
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
              + ", but its whole entries end at "
              + last);
    }
    return new Range(first, last);
  }

  /**
   * Reads the whole entries from an index on, in order, up to the first that is missing or damaged.
   * Changes nothing.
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

  /** The closed files, each of which must hold the entries that its name says. */
  public List<CheckedFile> closedFiles() {
    return List.copyOf(closed());
  }

  /** In the order of their entries. */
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

  /** Names a closed file that is not as it was written. Reads them all. */
  Optional<String> damagedFile() {
    return damaged(closed()).map(Damaged::why);
  }

  /** The same, of those two that hold the entry at an index and what follows it. */
  Optional<String> damagedFileAt(long index) {
    return damaged(closed().stream().filter(file -> file.last >= index).limit(2).toList())
        .map(Damaged::why);
  }

  /**
   * Deletes a damaged file, and those before it, if the snapshot has all that they hold. Reads all
   * closed files.
   *
   * @return whether there was one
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
          InputStream from = new BufferedInputStream(told(file, onRead), BUFFER_BYTES)) {
        whole = copyEntries(path, first, from, OutputStream.nullOutputStream());
      } catch (FileSystemException | ClosedChannelException e) {
        throw e;
      } catch (IOException e) {
        throw new CorruptStoreException("cannot read " + path + ": " + e.getMessage(), e);
      }
      if (whole < last) {
        throw new CorruptStoreException(path + " is damaged behind index " + whole);
      }
    }

    private static InputStream told(InputStream file, LongConsumer onRead) {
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
   * Puts a synced copy of its whole entries in an open file's place.
   *
   * @param newest whether it is the log's last file. Another one had been closed, and a power cut
   *     took its new name back
   * @param synced a file that has lost an entry up to here stays as it is, for people to look at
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

  /** Copies entry after entry up to the first that is not whole; answers the newest one copied. */
  private static long copyEntries(Path path, long first, InputStream from, OutputStream to)
      throws IOException {
    to.write(HEADER);
    return readEntries(path, first, from, (entry, bytes) -> to.write(bytes));
  }

  /** Takes an entry, with its bytes as they lie in the file. */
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
        LOG.warn("{}: entry {} follows entry {}; it is left out", path, index, last);
        return last;
      }
      to.take(entry, frame.get().bytes);
      left -= frame.get().bytes.length;
      last = index;
    }
  }

  /**
   * An entry as it lies in the file: its length as a varint, its bytes, and the CRC-32C of both.
   */
  private static final class Frame {

    private static final int MAX_LENGTH_BYTES = 5;

    private final byte[] bytes;

    /** How many bytes the length takes. */
    private final int lengthBytes;

    private Frame(byte[] bytes, int lengthBytes) {
      this.bytes = bytes;
      this.lengthBytes = lengthBytes;
    }

    /**
     * The next one; empty where there is none or none that is whole.
     *
     * @param left how many bytes the file has from here on
     */
    static Optional<Frame> read(InputStream from, long left) throws IOException {
      byte[] prefix = new byte[MAX_LENGTH_BYTES];
      int lengthBytes = 0;
      long length = 0;
      int next;
      do {
        next = from.read();
        // The file is filled with zeros ahead of what is written, and no entry has length 0.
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

  /** Files before the snapshot that were deleted, some of which a power cut brought back. */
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
   * All files, if the snapshot has more than they: a snapshot was installed, and the node ended
   * before its log began anew. Ratis would refuse whatever follows the snapshot.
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

  /** Files that do not continue what is before them: their names were never synced. */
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
