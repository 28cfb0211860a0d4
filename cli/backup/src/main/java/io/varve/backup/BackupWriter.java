package io.varve.backup;

import com.google.common.collect.Iterables;
import com.google.protobuf.Timestamp;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.sources.SystemSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** Writes incremental backups: first the chunks that the target lacks, then the manifest. */
public final class BackupWriter {

  private final BackupTarget target;
  private final String madeBy;
  private final Set<String> uploads = ConcurrentHashMap.newKeySet();

  /**
   * @param madeBy the name and version of the backup program
   */
  public BackupWriter(BackupTarget target, String madeBy) {
    this.target = target;
    this.madeBy = madeBy;
  }

  /**
   * The result of writing a backup.
   *
   * @param copied the number of bytes that were new to the target
   */
  public record Written(Backup backup, long copied) {}

  /**
   * Writes a backup.
   *
   * @param before the target's existing backups
   * @param taken the start time of the copy
   * @param onBytes called with each increment of bytes copied or skipped
   * @throws IOException if reading the copy or writing the target fails; no backup is created, but
   *     the next attempt reuses the chunks already written
   */
  public Written write(CopiedStore store, BackupCatalog before, Instant taken, LongConsumer onBytes)
      throws IOException, InterruptedException {
    StoreCopy copy = store.description();
    long sequence = 1 + before.lastWritten().map(Backup::sequence).orElse(0L);
    Backup backup = describe(copy, sequence, taken);
    List<BackupFile> files = new ArrayList<>();
    try (TargetLease mark = TargetLease.writing(target);
        ChunkWriter chunks = new ChunkWriter(target, uploads::add)) {
      TargetEncryption.claim(target);
      // Written first, so that no backup is newer than the target's revocations and lineage.
      writeKeptBeside(store, backup);
      Map<BackupFile, BackupFile> known = known(copy, before);
      for (StoreFile file : copy.getFilesList()) {
        BackupFile earlier = known.get(described(file, List.of()));
        if (earlier != null && chunks.holds(earlier)) {
          files.add(earlier);
          onBytes.accept(file.getBytes());
        } else {
          files.add(described(file, copy(store, file, chunks, onBytes)));
        }
      }
      // A deletion that could not write its lease may have removed a chunk since the first listing.
      if (!files.stream().allMatch(new HeldChunks(target)::hasAllOf)) {
        throw new IOException("a file was deleted while this backup was written; run it again");
      }
      mark.requireKept();
      target.write(Backups.manifest(backup.name()), new Manifest(backup, files).write());
      return new Written(backup, chunks.written());
    }
  }

  /** Returns the names of the chunks that this writer has uploaded, or tried to. */
  public Set<String> uploads() {
    return Set.copyOf(uploads);
  }

  /**
   * Deletes the chunks that this writer has uploaded and that no backup references.
   *
   * @return the result, or empty if they remain because a backup in progress may need them
   */
  public Optional<Deletion.Deleted> discardUploads() throws IOException {
    return uploads.isEmpty()
        ? Optional.of(new Deletion.Deleted(List.of(), 0))
        : Deletion.ofUnused(target, uploads);
  }

  private void writeKeptBeside(CopiedStore store, Backup backup) throws IOException {
    UUID log = backup.logIdentity();
    Optional<UUID> branch = backup.unconfirmedBranch();
    Map<String, RevocationFiles.Writer> confirmed = writers(log);
    Map<String, RevocationFiles.Writer> rest = branch.isEmpty() ? confirmed : writers(branch.get());
    if (branch.isPresent()) {
      // The log's own list has one record per position, and must only grow.
      Lineage.noteFork(target, branch.get(), log, backup.confirmedHead());
    }
    List<RecordedEvent> restores = new ArrayList<>();
    store.readKeptBeside(event -> {
      if (event.getSource().equals(SystemSource.RESTORES.source())) {
        restores.add(event);
      } else {
        (event.getPosition() > backup.confirmedHead() ? rest : confirmed)
            .get(RevocationFiles.folderOf(event))
            .add(event);
      }
    });
    Lineage.note(target, log, restores);
    for (RevocationFiles.Writer list : Iterables.concat(confirmed.values(), rest.values())) {
      list.finish();
    }
  }

  private Map<String, RevocationFiles.Writer> writers(UUID log) throws IOException {
    Map<String, RevocationFiles.Writer> byFolder = new HashMap<>();
    for (String folder : RevocationFiles.FOLDERS) {
      byFolder.put(folder, new RevocationFiles(target, folder, log).writer());
    }
    return byFolder;
  }

  private static BackupFile described(StoreFile file, List<String> chunks) {
    return new BackupFile(
        file.getName(),
        file.getBytes(),
        Integer.toUnsignedLong(file.getCrc32C()),
        file.getWritten(),
        chunks);
  }

  /**
   * Returns the files of the latest backup if it is this node's, keyed by their metadata without
   * chunks. Only these are reused unread, because {@code backup verify} checks only that backup.
   */
  private Map<BackupFile, BackupFile> known(StoreCopy copy, BackupCatalog before)
      throws IOException {
    Optional<Backup> last =
        before.latestOf(copy).filter(backup -> backup.node().equals(copy.getNodeId()));
    Map<BackupFile, BackupFile> known = new HashMap<>();
    try {
      for (BackupFile file :
          last.isPresent() ? new Backups(target).files(last.get().name()) : List.<BackupFile>of()) {
        known.put(
            new BackupFile(file.name(), file.bytes(), file.crc32c(), file.written(), List.of()),
            file);
      }
    } catch (NoSuchFileException e) {
      // The backup was deleted concurrently, so read every file from the node.
    }
    return known;
  }

  private static List<String> copy(
      CopiedStore store, StoreFile file, ChunkWriter chunks, LongConsumer onBytes)
      throws IOException, InterruptedException {
    List<Future<String>> written = new ArrayList<>();
    CRC32C crc = new CRC32C();
    long rest = file.getBytes();
    try (InputStream content = store.open(file)) {
      while (rest > 0) {
        byte[] chunk = new byte[(int) Math.min(rest, BackupFile.CHUNK_BYTES)];
        if (content.readNBytes(chunk, 0, chunk.length) < chunk.length) {
          throw broken(store, file.getName() + " is shorter than expected");
        }
        crc.update(ByteBuffer.wrap(chunk));
        rest -= chunk.length;
        written.add(chunks.write(chunk));
        onBytes.accept(chunk.length);
      }
    }
    if ((int) crc.getValue() != file.getCrc32C()) {
      throw broken(store, file.getName() + " is damaged on the node, or was damaged in transit");
    }
    List<String> names = new ArrayList<>();
    for (Future<String> chunk : written) {
      names.add(ChunkWriter.await(chunk));
    }
    return names;
  }

  private static BrokenBackupException broken(CopiedStore store, String what) {
    return new BrokenBackupException.DamagedCopy(
        "no backup was made of node " + store.description().getNodeId() + ": " + what);
  }

  private Backup describe(StoreCopy copy, long sequence, Instant taken) {
    return new Backup(
        Backup.name(taken, copy.getHead()),
        sequence,
        taken,
        copy.hasMade() ? Optional.of(instant(copy.getMade())) : Optional.empty(),
        madeBy,
        copy.getNodeId(),
        Ids.of(copy.getClusterId()),
        Ids.of(copy.getLogIdentity()),
        copy.getLog(),
        copy.getHead(),
        HexFormat.of().formatHex(copy.getChainHash().toByteArray()),
        copy.hasRecorded() ? Optional.of(instant(copy.getRecorded())) : Optional.empty(),
        copy.getStoreFormat(),
        copy.getUnconfirmedFrom(),
        new TreeMap<>(copy.getUnconfirmedLogsMap()),
        copy.getFilesList().stream().mapToLong(StoreFile::getBytes).sum(),
        copy.hasSummary() ? Optional.of(copy.getSummary()) : Optional.empty());
  }

  static Instant instant(Timestamp time) {
    return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
  }
}
