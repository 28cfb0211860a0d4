package io.varve.backup;

import io.varve.statemachine.StoreException;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.StoreState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Reads the backups of a target. Thread-safe.
 *
 * <p>A target may hold backups of several logs, as after a restore, which makes a new one: compare
 * {@link Backup#logIdentity()}.
 */
public final class Backups {

  /** Where manifests lie. */
  static final String MANIFESTS = "backups";

  /** Where pieces of files lie. */
  static final String PIECES = "files";

  private static final String SUFFIX = ".json";

  private final BackupTarget target;

  public Backups(BackupTarget target) {
    this.target = target;
  }

  /**
   * Every backup, oldest first.
   *
   * @param onBroken told of each manifest that cannot be understood, which is left out
   */
  public List<Backup> list(Consumer<BrokenBackupException> onBroken) throws IOException {
    List<Backup> backups = new ArrayList<>();
    for (BackupTarget.Item item : target.list(MANIFESTS)) {
      try {
        if (item.name().endsWith(SUFFIX)) {
          backups.add(Manifest.read(item.name(), target.read(item.name())));
        }
      } catch (BrokenBackupException e) {
        onBroken.accept(e);
      } catch (NoSuchFileException e) {
        // Deleted meanwhile.
      }
    }
    return backups;
  }

  /**
   * One backup by its name.
   *
   * @throws NoSuchFileException if there is none of that name
   * @throws BrokenBackupException if its manifest cannot be understood
   */
  public Backup read(String name) throws IOException {
    String manifest = manifest(name);
    return Manifest.read(manifest, target.read(manifest));
  }

  /**
   * The newest backup whose manifest can be understood.
   *
   * @param onBroken as for {@link #list}
   */
  public Optional<Backup> newest(Consumer<BrokenBackupException> onBroken) throws IOException {
    return newest(Instant.MAX, onBroken);
  }

  /**
   * The newest backup that was taken at or before a time.
   *
   * @param onBroken as for {@link #list}
   */
  public Optional<Backup> newest(Instant time, Consumer<BrokenBackupException> onBroken)
      throws IOException {
    return list(onBroken).stream()
        .filter(backup -> !backup.taken().isAfter(time))
        .reduce((older, newer) -> newer);
  }

  /**
   * Brings the store of a backup back, compares each file with its checksums, and the store with
   * the head, chain hash and log identity that the manifest names. All is durable when this
   * returns. After a failure, what there is of it is of no use.
   *
   * @param directory where to; created if it does not exist
   * @param onBytes told how many bytes were written, again and again
   * @throws BrokenBackupException if a piece is missing or is not what was written; names it
   * @throws IOException if the directory is not empty or cannot be written, or the target not read
   */
  public void materialise(Backup backup, Path directory, LongConsumer onBytes) throws IOException {
    Files.createDirectories(directory);
    try {
      if (!FileTrees.children(directory).isEmpty()) {
        throw new IOException(directory + " is not empty");
      }
      for (BackupFile file : backup.files()) {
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
    try (FileChannel channel =
        FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (String sha256 : file.pieces()) {
        byte[] piece = piece(backup, file, sha256);
        crc.update(piece);
        ByteBuffer rest = ByteBuffer.wrap(piece);
        while (rest.hasRemaining()) {
          channel.write(rest);
        }
        bytes += piece.length;
        onBytes.accept(piece.length);
      }
    }
    if (bytes != file.bytes() || crc.getValue() != file.crc32c()) {
      throw broken(backup, file.name() + " does not have the length and checksum it should have");
    }
  }

  private byte[] piece(Backup backup, BackupFile file, String sha256) throws IOException {
    String name = PIECES + "/" + sha256;
    byte[] piece;
    try {
      piece = target.read(name);
    } catch (NoSuchFileException e) {
      throw broken(backup, name + " is missing, a part of " + file.name());
    }
    if (!Pieces.sha256(piece).equals(sha256)) {
      throw broken(backup, name + " is damaged, a part of " + file.name());
    }
    return piece;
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
        throw broken(backup, "its store is of the log " + identity.map(UUID::toString).orElse("-"));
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
