package io.varve.statemachine.snapshot;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.snapshot.StoreSnapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * The list of a snapshot's files and their checksums. Text: a first line {@code varve-snapshot 1
 * TERM INDEX}, then {@code CRC32C BYTES NAME} for each file, then {@code end N}.
 *
 * @param directory the snapshot's
 */
record ChecksumFile(Path directory) implements CheckedFile {

  static final String NAME = "CHECKSUMS";

  private static final String MAGIC = "varve-snapshot 1";

  @Override
  public Path path() {
    return directory.resolve(NAME);
  }

  /** Checks the list itself. A corrupt checksum is detected when its file is checked. */
  @Override
  public void check(LongConsumer onRead) throws IOException {
    if (!Files.exists(path())) {
      throw new NoSuchFileException(path().toString());
    }
    StoreSnapshot snapshot = load(directory);
    of(snapshot).check(onRead); // Detects altered text that parses to the same numbers.
    if (!directory.endsWith(SnapshotDirectory.name(snapshot.term(), snapshot.index()))) {
      throw new CorruptSnapshotException(path() + " belongs to another snapshot");
    }
    for (SnapshotFile file : snapshot.files()) {
      if (!Files.exists(directory.resolve(file.name()))) {
        throw new CorruptSnapshotException(path() + " names " + file.name() + ", which is missing");
      }
    }
  }

  /** The expected length and checksum of a snapshot's checksum file. */
  static FileChecksum of(StoreSnapshot snapshot) {
    byte[] text =
        text(snapshot.term(), snapshot.index(), snapshot.files()).getBytes(StandardCharsets.UTF_8);
    CRC32C crc = new CRC32C();
    crc.update(text);
    return new FileChecksum(snapshot.directory().resolve(NAME), text.length, crc.getValue());
  }

  private static String text(long term, long index, List<SnapshotFile> files) {
    StringBuilder text = new StringBuilder(MAGIC + " " + term + " " + index + "\n");
    for (SnapshotFile file : files) {
      text.append(Long.toHexString(file.crc32c()) + " " + file.bytes() + " " + file.name() + "\n");
    }
    return text + "end " + files.size() + "\n";
  }

  static void write(Path directory, long term, long index, List<SnapshotFile> files) {
    try {
      Files.writeString(
          directory.resolve(NAME),
          text(term, index, files),
          StandardCharsets.UTF_8,
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reads the checksum file in a snapshot's directory.
   *
   * @throws CorruptSnapshotException if it is missing, truncated or malformed
   * @throws UncheckedIOException if it cannot be opened, which does not imply corruption
   */
  static StoreSnapshot read(Path directory) {
    try {
      return load(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static StoreSnapshot load(Path directory) throws IOException {
    Path path = directory.resolve(NAME);
    List<String> lines;
    try {
      lines = Files.readAllLines(path, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw damageOr(path, e);
    }
    try {
      String[] head = lines.get(0).split(" ", -1);
      if (head.length != 4 || !lines.get(0).startsWith(MAGIC + " ")) {
        throw new CorruptSnapshotException(path + " does not start with '" + MAGIC + "'");
      }
      List<SnapshotFile> files = new ArrayList<>();
      for (String line : lines.subList(1, lines.size() - 1)) {
        String[] fields = line.split(" ", 3);
        files.add(
            new SnapshotFile(
                fields[2], Long.parseLong(fields[1]), Long.parseUnsignedLong(fields[0], 16)));
      }
      if (!lines.get(lines.size() - 1).equals("end " + files.size())) {
        throw new CorruptSnapshotException(path + " is truncated");
      }
      return new StoreSnapshot(Long.parseLong(head[2]), Long.parseLong(head[3]), directory, files);
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw new CorruptSnapshotException(path + " is malformed: " + e);
    }
  }

  /**
   * Classifies a failure to read a file.
   *
   * @return the failure, if the file merely could not be opened
   * @throws CorruptSnapshotException if the file is missing or unreadable
   */
  private static IOException damageOr(Path path, IOException failure) {
    boolean notOpened =
        failure instanceof FileSystemException || failure instanceof ClosedChannelException;
    if (notOpened && !(failure instanceof NoSuchFileException)) {
      return failure;
    }
    throw new CorruptSnapshotException("cannot read " + path + ": " + failure);
  }

  /**
   * Compares every file with the list.
   *
   * @throws CorruptSnapshotException if one is missing or differs
   * @throws UncheckedIOException if one cannot be opened
   */
  static void verify(StoreSnapshot snapshot) {
    for (SnapshotFile file : snapshot.files()) {
      Path path = snapshot.directory().resolve(file.name());
      SnapshotFile found;
      try {
        found = describe(path);
      } catch (UncheckedIOException e) {
        throw new UncheckedIOException(damageOr(path, e.getCause()));
      }
      if (!found.equals(file)) {
        throw new CorruptSnapshotException(
            path + " should be " + file + ", but its content is " + found);
      }
    }
  }

  /** Computes a file's length and checksum. */
  static SnapshotFile describe(Path path) {
    try {
      FileChecksum file = FileChecksum.of(path);
      return new SnapshotFile(path.getFileName().toString(), file.bytes(), file.crc32c());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
