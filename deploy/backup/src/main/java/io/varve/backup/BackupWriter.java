package io.varve.backup;

import com.google.protobuf.Timestamp;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** Makes backups in a target: copies what it does not hold, and writes the manifest last. */
public final class BackupWriter {

  private final BackupTarget target;
  private final String madeBy;

  /**
   * @param madeBy the program that makes backups, and its release
   */
  public BackupWriter(BackupTarget target, String madeBy) {
    this.target = target;
    this.madeBy = madeBy;
  }

  /**
   * What a backup became.
   *
   * @param backup the backup
   * @param copied how many bytes of it the target did not hold before
   */
  public record Written(Backup backup, long copied) {}

  /**
   * Makes a backup.
   *
   * @param taken when the copy was begun
   * @param onBytes told how many bytes were dealt with, again and again, out of all that the copy
   *     has
   * @throws IOException if the copy cannot be read or the target not written; there is no backup
   *     then, and the next one need not copy again what was copied
   */
  public Written write(CopiedStore store, Instant taken, LongConsumer onBytes)
      throws IOException, InterruptedException {
    StoreCopy copy = store.description();
    List<BackupFile> files = new ArrayList<>();
    try (Mark mark = Mark.writing(target);
        PieceWriter pieces = new PieceWriter(target)) {
      Map<StoreFile, List<String>> known = known(copy);
      for (StoreFile file : copy.getFilesList()) {
        List<String> names = known.getOrDefault(file, List.of());
        if (names.isEmpty() || !pieces.holds(names)) {
          names = copy(store, file, pieces, onBytes);
        } else {
          onBytes.accept(file.getBytes());
        }
        files.add(
            new BackupFile(
                file.getName(),
                file.getBytes(),
                Integer.toUnsignedLong(file.getCrc32C()),
                file.getWritten(),
                names));
      }
      Backup backup = describe(copy, taken, files);
      mark.requireKept();
      target.write(Backups.manifest(backup.name()), Manifest.write(backup));
      return new Written(backup, pieces.written());
    }
  }

  /** The pieces of files that earlier backups of the same node have copied. */
  private Map<StoreFile, List<String>> known(StoreCopy copy) throws IOException {
    Map<StoreFile, List<String>> known = new HashMap<>();
    for (Backup backup : new Backups(target).list(broken -> {})) {
      if (backup.node().equals(copy.getNodeId())
          && backup.logIdentity().equals(Ids.of(copy.getLogIdentity()))) {
        for (BackupFile file : backup.files()) {
          known.put(
              StoreFile.newBuilder()
                  .setName(file.name())
                  .setBytes(file.bytes())
                  .setCrc32C((int) file.crc32c())
                  .setWritten(file.written())
                  .build(),
              file.pieces());
        }
      }
    }
    return known;
  }

  private static List<String> copy(
      CopiedStore store, StoreFile file, PieceWriter pieces, LongConsumer onBytes)
      throws IOException, InterruptedException {
    List<Future<String>> written = new ArrayList<>();
    CRC32C crc = new CRC32C();
    long rest = file.getBytes();
    try (InputStream content = store.open(file)) {
      while (rest > 0) {
        byte[] piece = new byte[(int) Math.min(rest, BackupFile.PIECE_BYTES)];
        if (content.readNBytes(piece, 0, piece.length) < piece.length) {
          throw broken(store, file.getName() + " is shorter than it should be");
        }
        crc.update(ByteBuffer.wrap(piece));
        rest -= piece.length;
        written.add(pieces.write(piece));
        onBytes.accept(piece.length);
      }
    }
    if ((int) crc.getValue() != file.getCrc32C()) {
      throw broken(store, file.getName() + " is damaged there, or was on its way");
    }
    List<String> names = new ArrayList<>();
    for (Future<String> piece : written) {
      names.add(PieceWriter.await(piece));
    }
    return names;
  }

  private static BrokenBackupException broken(CopiedStore store, String what) {
    return new BrokenBackupException(
        "no backup was made of node " + store.description().getNodeId() + ": " + what);
  }

  private Backup describe(StoreCopy copy, Instant taken, List<BackupFile> files) {
    return new Backup(
        taken,
        madeBy,
        copy.getNodeId(),
        Ids.of(copy.getClusterId()),
        Ids.of(copy.getLogIdentity()),
        copy.getLog(),
        copy.getHead(),
        HexFormat.of().formatHex(copy.getChainHash().toByteArray()),
        copy.hasRecorded() ? Optional.of(instant(copy.getRecorded())) : Optional.empty(),
        copy.getStoreFormat(),
        files);
  }

  private static Instant instant(Timestamp time) {
    return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
  }
}
