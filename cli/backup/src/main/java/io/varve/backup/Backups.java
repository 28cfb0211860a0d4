package io.varve.backup;

import io.varve.node.backup.StoreSummaries;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.StoreState;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Reads the backups in a target. Thread-safe.
 *
 * <p>A target may hold backups of several logs, for example because a restore creates a new log.
 * {@link Backup#logIdentity()} distinguishes them.
 */
public final class Backups {

  /** The folder of manifests. */
  static final String MANIFESTS = "backups";

  /** The folder of chunks. */
  static final String CHUNKS = "files";

  private static final String SUFFIX = ".json";

  /** Bounds what is read of another program's file. A manifest of this size describes terabytes. */
  private static final int MAX_RENAMED_MANIFEST_BYTES = 16 << 20;

  private final BackupTarget target;

  public Backups(BackupTarget target) {
    this.target = target;
  }

  /**
   * Lists all backups. Reads every manifest but does not retain the file lists.
   *
   * @param onBroken called for each invalid manifest, which is skipped
   */
  public BackupCatalog list(Consumer<BrokenBackupException> onBroken) throws IOException {
    List<Backup> backups = new ArrayList<>();
    for (String name : names()) {
      try {
        backups.add(read(name));
      } catch (BrokenBackupException e) {
        onBroken.accept(e);
      } catch (NoSuchFileException e) {
        // Deleted concurrently.
      }
    }
    return new BackupCatalog(backups, Lineage.read(target));
  }

  /** Adds a backup that was written after {@code before} was listed. */
  public BackupCatalog adding(Backup written, BackupCatalog before) throws IOException {
    List<Backup> backups = new ArrayList<>(before.all());
    backups.add(written);
    return new BackupCatalog(backups, Lineage.read(target));
  }

  /** Returns the names of all backups, including those with invalid manifests. */
  public List<String> names() throws IOException {
    return names(/* withInaccessible= */ false);
  }

  /**
   * Like {@link #names()}, optionally with the inaccessible files that may be renamed manifests.
   */
  List<String> names(boolean withInaccessible) throws IOException {
    List<String> names = new ArrayList<>();
    for (BackupTarget.Item file : target.list(MANIFESTS)) {
      String name =
          file.name().substring(MANIFESTS.length() + 1, file.name().length() - SUFFIX.length());
      if (Backup.isGeneratedName(name)
          || (file.bytes() <= MAX_RENAMED_MANIFEST_BYTES && isManifest(name, withInaccessible))) {
        names.add(name);
      }
    }
    return names;
  }

  /** Tells a renamed manifest, whose chunks a prune must keep, from another program's JSON. */
  private boolean isManifest(String name, boolean ifInaccessible) throws IOException {
    try {
      var _ = read(name);
      return true;
    } catch (BrokenBackupException.Inaccessible e) {
      return ifInaccessible;
    } catch (BrokenBackupException | NoSuchFileException e) {
      return false;
    }
  }

  /**
   * Reads a backup's description.
   *
   * @throws NoSuchFileException if the backup does not exist
   * @throws BrokenBackupException if its manifest is invalid
   */
  public Backup read(String name) throws IOException {
    return Manifest.read(name, target.read(manifest(name))).backup();
  }

  /** The files of a backup's store. Throws as {@link #read} does. */
  List<BackupFile> files(String name) throws IOException {
    return Manifest.read(name, target.read(manifest(name))).files();
  }

  /**
   * Downloads a backup's store and verifies its file checksums, and every log's head, chain hash
   * and identity against the manifest. The files are durable on return. After a failure, {@link
   * #resume} continues the download.
   *
   * @param directory the destination; created if missing
   * @param onBytes called with each increment of bytes written
   * @throws BrokenBackupException naming a missing or corrupt chunk
   * @throws IOException if the directory is not empty or not writable, or the target is unreadable
   */
  public void materialise(Backup backup, Path directory, LongConsumer onBytes) throws IOException {
    if (Files.isDirectory(directory) && !FileTrees.children(directory).isEmpty()) {
      throw new IOException(directory + " is not empty");
    }
    resume(backup, directory, onBytes);
  }

  /**
   * Like {@link #materialise}, but reuses the valid chunks that an earlier attempt left in the
   * directory. Deletes everything else there.
   */
  public void resume(Backup backup, Path directory, LongConsumer onBytes) throws IOException {
    List<BackupFile> files = files(backup.name());
    Set<Path> paths =
        files.stream().map(file -> directory.resolve(file.name())).collect(Collectors.toSet());
    Files.createDirectories(directory);
    try {
      FileTrees.children(directory).stream()
          .filter(path -> !paths.contains(path))
          .forEach(FileTrees::delete);
      for (BackupFile file : files) {
        write(backup, file, directory.resolve(file.name()), onBytes);
      }
      FileTrees.sync(directory);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    requireSame(backup, directory);
  }

  private void write(Backup backup, BackupFile file, Path path, LongConsumer onBytes)
      throws IOException {
    CRC32C crc = new CRC32C();
    long bytes = 0;
    try (RandomAccessFile there = new RandomAccessFile(path.toFile(), "rw")) {
      for (String sha256 : file.chunks()) {
        byte[] chunk = new byte[(int) Math.min(BackupFile.CHUNK_BYTES, there.length() - bytes)];
        there.readFully(chunk);
        if (chunk.length == 0 || !Chunks.sha256(chunk).equals(sha256)) {
          chunk = chunk(backup, file, sha256);
          there.seek(bytes);
          there.write(chunk);
        }
        crc.update(chunk);
        bytes += chunk.length;
        onBytes.accept(chunk.length);
      }
      there.setLength(bytes);
    }
    if (bytes != file.bytes() || crc.getValue() != file.crc32c()) {
      throw broken(backup, file.name() + " does not have the expected length and checksum");
    }
  }

  /**
   * Reads all of a backup's chunks, without storing them.
   *
   * @throws BrokenBackupException naming a missing or corrupt chunk
   */
  public void checkChunks(Backup backup) throws IOException {
    for (BackupFile file : files(backup.name())) {
      for (String sha256 : file.chunks()) {
        chunk(backup, file, sha256);
      }
    }
  }

  /** Reads a chunk and checks its hash. */
  byte[] chunk(Backup backup, BackupFile file, String sha256) throws IOException {
    String name = CHUNKS + "/" + sha256;
    byte[] chunk;
    try {
      chunk = target.read(name);
    } catch (NoSuchFileException e) {
      if (!names().contains(backup.name())) {
        throw new BrokenBackupException(
            "backup " + backup.name() + " was deleted while it was read");
      }
      throw broken(
          backup, target.storedName(name) + " is missing; it is a chunk of " + file.name());
    }
    if (!Chunks.sha256(chunk).equals(sha256)) {
      throw broken(
          backup, target.storedName(name) + " is damaged; it is a chunk of " + file.name());
    }
    return chunk;
  }

  private static void requireSame(Backup backup, Path directory) throws BrokenBackupException {
    try (StoreContents store = StoreContents.open(directory, row -> {})) {
      StoreState state = store.state();
      String chainHash = HexFormat.of().formatHex(state.chainHash().toByteArray());
      if (state.head() != backup.head() || !chainHash.equals(backup.chainHash())) {
        throw broken(
            backup, "its store ends at position " + state.head() + " with the hash " + chainHash);
      }
      Optional<UUID> identity = store.settings().map(founded -> Ids.of(founded.logIdentity()));
      if (!identity.equals(Optional.of(backup.logIdentity()))) {
        throw broken(
            backup, "its store belongs to the log " + identity.map(UUID::toString).orElse("-"));
      }
      if (backup
          .summary()
          .filter(summary -> !summary.equals(StoreSummaries.of(store)))
          .isPresent()) {
        throw broken(backup, "its store's logs differ from the manifest's summary");
      }
    } catch (StoreException e) {
      throw broken(backup, "its store cannot be opened: " + e.getMessage());
    }
  }

  private static BrokenBackupException broken(Backup backup, String what) {
    return new BrokenBackupException("backup " + backup.name() + " is broken: " + what);
  }

  static String manifest(String backup) {
    return MANIFESTS + "/" + backup + SUFFIX;
  }
}
