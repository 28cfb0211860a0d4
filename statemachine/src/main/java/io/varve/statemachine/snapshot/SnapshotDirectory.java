package io.varve.statemachine.snapshot;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.snapshot.StoreSnapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots that a node has taken or received, each in a directory {@code snapshot-TERM-INDEX}.
 *
 * <p>A local snapshot is prepared in a temporary directory on the same file system, synced, and
 * published by one rename. For a received one, the receiver replaces the whole published directory:
 * it renames that with a {@code .tmp} suffix, moves the received one into place, and deletes the
 * old one. {@link #open} recovers from a crash between any of these steps.
 *
 * <p>{@link #complete} may run concurrently with other methods, which need one thread at a time.
 */
public final class SnapshotDirectory {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotDirectory.class);
  private static final Pattern NAME = Pattern.compile("snapshot-(\\d+)-(\\d+)");

  /** The name prefix of local snapshots in preparation. */
  private static final String PREPARING = "taking-";

  private final Path published;
  private final Path temporary;

  /** The length of each received file at its last sync. */
  private final Map<Path, Long> received = new HashMap<>();

  /** The directory into which Ratis writes the latest transfer. */
  private @Nullable Path running;

  private SnapshotDirectory(Path published, Path temporary) {
    this.published = published;
    this.temporary = temporary;
  }

  /**
   * Opens the directory, creating it if missing, and recovers from interrupted operations.
   *
   * @param published the directory of complete snapshots
   * @param temporary where snapshots are prepared; its content is deleted
   */
  public static SnapshotDirectory open(Path published, Path temporary) {
    restorePublished(published);
    FileTrees.createDirectories(published);
    FileTrees.createDirectories(temporary);
    SnapshotDirectory directory = new SnapshotDirectory(published, temporary);
    directory.clean();
    return directory;
  }

  /** Rolls back a replacement that was interrupted after the old directory was renamed. */
  private static void restorePublished(Path published) {
    String renamedAway = published.getFileName() + ".tmp";
    Path parent = published.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IllegalArgumentException("no parent directory: " + published);
    }
    List<Path> old =
        FileTrees.children(parent).stream()
            .filter(path -> path.getFileName().toString().startsWith(renamedAway))
            .toList();
    if (!Files.exists(published) && !old.isEmpty()) {
      Path newest = old.get(old.size() - 1);
      LOG.warn("{} is missing after an interrupted installation; restoring {}", published, newest);
      FileTrees.rename(newest, published);
      old = old.subList(0, old.size() - 1);
    }
    old.forEach(FileTrees::delete);
  }

  /** Deletes everything temporary, and whatever is published without a list of checksums. */
  private void clean() {
    FileTrees.children(temporary).forEach(FileTrees::delete);
    for (Path path : FileTrees.children(published)) {
      if (Files.isDirectory(path)
          && NAME.matcher(path.getFileName().toString()).matches()
          && !Files.exists(path.resolve(ChecksumFile.NAME))) {
        LOG.warn("deleting {}: it has no list of checksums", path);
        FileTrees.delete(path);
      }
    }
  }

  /**
   * Lists the files of all complete snapshots for verification, including the checksum files.
   *
   * @param published the directory of complete snapshots, which may be deleted concurrently
   */
  public static List<CheckedFile> files(Path published) {
    List<CheckedFile> files = new ArrayList<>();
    for (Path path : directories(published)) {
      files.add(new ChecksumFile(path));
      try {
        StoreSnapshot snapshot = ChecksumFile.read(path);
        snapshot.files().forEach(file -> files.add(whole(snapshot, file)));
      } catch (CorruptSnapshotException e) {
        // Checking the checksum file reports this error.
        LOG.debug("no list of checksums in {}", path, e);
      }
    }
    return files;
  }

  /** Every complete snapshot, oldest first. Contents are not verified. */
  public List<StoreSnapshot> list() {
    return list(published);
  }

  private static List<StoreSnapshot> list(Path published) {
    List<StoreSnapshot> snapshots = new ArrayList<>();
    for (Path path : directories(published)) {
      try {
        StoreSnapshot snapshot = ChecksumFile.read(path);
        if (path.endsWith(name(snapshot.term(), snapshot.index()))) {
          snapshots.add(snapshot);
        } else {
          LOG.error("ignoring {}: its list of checksums belongs to another snapshot", path);
        }
      } catch (CorruptSnapshotException e) {
        LOG.error("ignoring {}: {}", path, e.getMessage());
      }
    }
    snapshots.sort(Comparator.comparingLong(StoreSnapshot::index));
    return snapshots;
  }

  /** All paths named like a snapshot, even those with a corrupt checksum file. */
  private static List<Path> directories(Path published) {
    return FileTrees.children(published).stream()
        .filter(path -> NAME.matcher(path.getFileName().toString()).matches())
        .toList();
  }

  /**
   * The highest index of a complete snapshot, or −1. Ignores snapshots with a corrupt checksum
   * file, from which a node cannot recover.
   *
   * @param published the directory of complete snapshots
   */
  public static long newestIndex(Path published) {
    return list(published).stream().mapToLong(StoreSnapshot::index).max().orElse(-1);
  }

  /**
   * The index of the snapshot that a file belongs to, by the name of its directory: the list of
   * checksums may be what is damaged. Empty if it belongs to none.
   */
  public static OptionalLong indexOf(Path file) {
    Path directory = file.getParent();
    Matcher name = NAME.matcher(directory == null ? "" : directory.getFileName().toString());
    return name.matches() ? OptionalLong.of(Long.parseLong(name.group(2))) : OptionalLong.empty();
  }

  /** The snapshot with the highest index. */
  public Optional<StoreSnapshot> latest() {
    return list().stream().reduce((older, newer) -> newer);
  }

  /** A path for the files of a snapshot that is about to be taken. Nothing exists there. */
  public Path prepare(long term, long index) {
    Path path = preparing(term, index);
    FileTrees.delete(path);
    return path;
  }

  /**
   * Adds the checksum file to a {@linkplain #prepare prepared} snapshot, and syncs it all. Reuses
   * the checksums of the store and earlier snapshots where possible, since recomputing them would
   * hide corruption that occurred in between.
   *
   * @param written the checksums that the store recorded when writing the files
   */
  public void complete(long term, long index, List<FileChecksum> written) {
    Path prepared = preparing(term, index);
    Map<Path, SnapshotFile> known = new HashMap<>();
    for (FileChecksum file : written) {
      String name = file.path().getFileName().toString();
      known.put(prepared.resolve(name), new SnapshotFile(name, file.bytes(), file.crc32c()));
    }
    Map<Object, SnapshotFile> linked = knownFiles();
    List<SnapshotFile> files = new ArrayList<>();
    for (Path path : FileTrees.children(prepared)) {
      SnapshotFile file = known.get(path);
      if (file == null) {
        SnapshotFile earlier = linked.get(fileKey(path));
        file =
            earlier != null && earlier.name().equals(path.getFileName().toString())
                ? earlier
                : ChecksumFile.describe(path);
      }
      files.add(file);
    }
    ChecksumFile.write(prepared, term, index, files);
    FileTrees.sync(prepared);
  }

  /** Renames a completed snapshot into place. */
  public StoreSnapshot publish(long term, long index) {
    Path target = published.resolve(name(term, index));
    FileTrees.delete(target);
    FileTrees.rename(preparing(term, index), target);
    return ChecksumFile.read(target);
  }

  private Path preparing(long term, long index) {
    return temporary.resolve(PREPARING + term + "-" + index);
  }

  private Map<Object, SnapshotFile> knownFiles() {
    Map<Object, SnapshotFile> known = new HashMap<>();
    for (StoreSnapshot snapshot : list()) {
      for (SnapshotFile file : snapshot.files()) {
        Path path = snapshot.directory().resolve(file.name());
        if (Files.exists(path)) {
          known.put(fileKey(path), file);
        }
      }
    }
    return known;
  }

  /** Device and inode: equal exactly for links to one file. */
  private static Object fileKey(Path path) {
    try {
      Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
      return key == null ? path : key;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deletes all but the newest snapshots.
   *
   * @param keep how many stay at least
   * @param inUse which others must stay too
   */
  public void deleteOld(int keep, Predicate<StoreSnapshot> inUse) {
    List<StoreSnapshot> snapshots = list();
    for (StoreSnapshot snapshot : snapshots.subList(0, Math.max(0, snapshots.size() - keep))) {
      if (!inUse.test(snapshot)) {
        FileTrees.delete(snapshot.directory());
      }
    }
  }

  /** Deletes the matching snapshots except the newest, and all with a corrupt checksum file. */
  public void delete(Predicate<StoreSnapshot> which) {
    List<StoreSnapshot> snapshots = list();
    Set<Path> kept = new HashSet<>();
    for (StoreSnapshot snapshot : snapshots) {
      boolean newest = snapshot.index() == snapshots.get(snapshots.size() - 1).index();
      if (newest || !which.test(snapshot)) {
        kept.add(snapshot.directory());
      }
    }
    for (Path path : directories(published)) {
      if (!kept.contains(path)) {
        FileTrees.delete(path);
      }
    }
  }

  /**
   * Syncs the received files. They only grow, so those of unchanged length are skipped.
   *
   * @throws UncheckedIOException if a sync fails, or failed earlier for a file that still exists.
   *     The cause is a {@link FileSystemException} if no data was lost, as when a file was deleted
   *     concurrently
   */
  public void syncReceived() {
    for (Path path : received()) {
      FileTrees.sync(path, received);
    }
  }

  /** Deletes all incoming transfers. */
  public void deleteReceived() {
    received().forEach(FileTrees::delete);
    received.clear();
  }

  /** Records the id of the only transfer that may complete, before its first file is written. */
  public void beginTransfer(String id) {
    running = temporary.resolve("snapshot-" + id);
  }

  /**
   * Deletes the transfers that will never complete: all but the one {@linkplain #beginTransfer
   * begun} last, and that one too if this node has reached its index. Ratis writes no further chunk
   * of such a snapshot.
   */
  public void deleteAbandoned(long committedIndex) {
    for (Path transfer : received()) {
      if (!transfer.equals(running)
          || indexesIn(transfer).anyMatch(index -> index <= committedIndex)) {
        FileTrees.delete(transfer);
      }
    }
  }

  /** Cleans up after an installation, during which the next transfer may have begun. */
  public void endInstallation(long committedIndex) {
    deleteAbandoned(committedIndex);
    received.clear();
  }

  /** Whether part of another node's snapshot is on disk. From any thread. */
  public boolean hasPartialTransfer() {
    return received().stream().anyMatch(transfer -> indexesIn(transfer).findAny().isPresent());
  }

  private static LongStream indexesIn(Path transfer) {
    return directories(transfer).stream()
        .flatMapToLong(snapshot -> indexOf(snapshot.resolve(ChecksumFile.NAME)).stream());
  }

  /** The bytes that {@link #syncReceived} has seen since the last installation. */
  public long receivedBytes() {
    return received.values().stream().mapToLong(Long::longValue).sum();
  }

  /** The disk space that the incoming transfers take now. From any thread. */
  public long partialBytes() {
    return received().stream()
        .flatMap(transfer -> directories(transfer).stream())
        .flatMap(snapshot -> FileTrees.children(snapshot).stream())
        .mapToLong(file -> file.toFile().length())
        .sum();
  }

  /** The incoming transfers in the temporary directory. */
  public List<Path> received() {
    return FileTrees.children(temporary).stream()
        .filter(path -> !path.getFileName().toString().startsWith(PREPARING))
        .toList();
  }

  /** Makes the published snapshots' names durable. */
  public void syncPublished() {
    FileTrees.syncDirectory(published);
    Path parent = published.toAbsolutePath().getParent();
    if (parent != null) {
      FileTrees.syncDirectory(parent);
    }
  }

  /**
   * Compares every file of a snapshot with its list of checksums.
   *
   * @throws CorruptSnapshotException if one is missing or differs
   * @throws UncheckedIOException if one cannot be opened, which says nothing about what is in it
   */
  public static void verify(StoreSnapshot snapshot) {
    ChecksumFile.verify(snapshot);
  }

  /** The expected length and checksum of each file of a snapshot, the checksum file last. */
  public static List<FileChecksum> whole(StoreSnapshot snapshot) {
    List<FileChecksum> files = new ArrayList<>();
    snapshot.files().forEach(file -> files.add(whole(snapshot, file)));
    files.add(ChecksumFile.of(snapshot));
    return files;
  }

  private static FileChecksum whole(StoreSnapshot snapshot, SnapshotFile file) {
    return new FileChecksum(snapshot.directory().resolve(file.name()), file.bytes(), file.crc32c());
  }

  /** Every file of a snapshot, the list of checksums last. */
  public static List<Path> paths(StoreSnapshot snapshot) {
    return whole(snapshot).stream().map(FileChecksum::path).toList();
  }

  static String name(long term, long index) {
    return "snapshot-" + term + "-" + index;
  }
}
