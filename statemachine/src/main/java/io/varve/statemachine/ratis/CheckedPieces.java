package io.varve.statemachine.ratis;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.scrub.WholeFile;
import io.varve.statemachine.snapshot.CorruptSnapshotException;
import io.varve.statemachine.snapshot.Snapshot;
import io.varve.statemachine.snapshot.SnapshotDirectory;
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
final class CheckedPieces implements Iterator<InstallSnapshotRequestProto> {

  private final Iterator<InstallSnapshotRequestProto> pieces;
  private final BiConsumer<Path, CorruptStoreException> onDamage;

  /** The expected sizes and checksums, by file name. */
  private final Map<String, WholeFile> files = new HashMap<>();

  private CRC32C crc = new CRC32C();
  private long bytes;

  CheckedPieces(
      Snapshot snapshot,
      Iterator<InstallSnapshotRequestProto> pieces,
      BiConsumer<Path, CorruptStoreException> onDamage) {
    this.pieces = pieces;
    this.onDamage = onDamage;
    for (WholeFile file : SnapshotDirectory.whole(snapshot)) {
      files.put(file.path().getFileName().toString(), file);
    }
  }

  @Override
  public boolean hasNext() {
    return pieces.hasNext();
  }

  /**
   * Returns the next chunk.
   *
   * @throws CorruptSnapshotException instead of the last chunk of a corrupt file
   */
  @Override
  public InstallSnapshotRequestProto next() {
    InstallSnapshotRequestProto request = pieces.next();
    for (FileChunkProto piece : request.getSnapshotChunk().getFileChunksList()) {
      crc.update(piece.getData().asReadOnlyByteBuffer());
      bytes += piece.getData().size();
      if (piece.getDone()) {
        String name = Path.of(piece.getFilename()).getFileName().toString();
        check(Objects.requireNonNull(files.get(name), name));
        crc = new CRC32C();
        bytes = 0;
      }
    }
    return request;
  }

  private void check(WholeFile file) {
    WholeFile sent = new WholeFile(file.path(), bytes, crc.getValue());
    if (!sent.equals(file)) {
      CorruptSnapshotException damage = new CorruptSnapshotException(file.difference(sent));
      onDamage.accept(file.path(), damage);
      throw damage;
    }
  }
}
