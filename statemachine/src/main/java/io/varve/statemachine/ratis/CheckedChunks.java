package io.varve.statemachine.ratis;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.snapshot.CorruptSnapshotException;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.snapshot.StoreSnapshot;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;

/**
 * Verifies snapshot chunks as they are sent to a follower. A file's last chunk is returned only if
 * the file matches its checksum.
 */
final class CheckedChunks implements Iterator<InstallSnapshotRequestProto> {

  private final Iterator<InstallSnapshotRequestProto> chunks;
  private final BiConsumer<Path, CorruptStoreException> onDamage;

  /** The expected sizes and checksums, by file name. */
  private final Map<String, FileChecksum> files = new HashMap<>();

  private CRC32C crc = new CRC32C();
  private long bytes;

  CheckedChunks(
      StoreSnapshot snapshot,
      Iterator<InstallSnapshotRequestProto> chunks,
      BiConsumer<Path, CorruptStoreException> onDamage) {
    this.chunks = chunks;
    this.onDamage = onDamage;
    for (FileChecksum file : SnapshotDirectory.whole(snapshot)) {
      files.put(file.path().getFileName().toString(), file);
    }
  }

  @Override
  public boolean hasNext() {
    return chunks.hasNext();
  }

  /**
   * Returns the next chunk.
   *
   * @throws CorruptSnapshotException instead of the last chunk of a corrupt file
   */
  @Override
  public InstallSnapshotRequestProto next() {
    InstallSnapshotRequestProto request = chunks.next();
    for (FileChunkProto chunk : request.getSnapshotChunk().getFileChunksList()) {
      crc.update(chunk.getData().asReadOnlyByteBuffer());
      bytes += chunk.getData().size();
      if (chunk.getDone()) {
        String name = Path.of(chunk.getFilename()).getFileName().toString();
        check(Objects.requireNonNull(files.get(name), name));
        crc = new CRC32C();
        bytes = 0;
      }
    }
    return request;
  }

  private void check(FileChecksum file) {
    FileChecksum sent = new FileChecksum(file.path(), bytes, crc.getValue());
    if (!sent.equals(file)) {
      CorruptSnapshotException damage = new CorruptSnapshotException(file.difference(sent));
      onDamage.accept(file.path(), damage);
      throw damage;
    }
  }
}
