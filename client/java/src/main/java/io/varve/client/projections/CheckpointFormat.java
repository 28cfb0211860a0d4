package io.varve.client.projections;

import io.varve.client.projections.LocalProjection.Generation;
import io.varve.client.projections.LocalProjection.Partition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32;

/** The file format of {@link FileCheckpointStore}; one file holds one projection. */
final class CheckpointFormat {

  private static final long MAGIC = 0x5641525645505231L; // "VARVEPR1"

  private CheckpointFormat() {}

  /** Writes a projection, with a checksum at the end. */
  static byte[] encode(LocalProjection projection) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(MAGIC);
      out.writeInt(projection.live);
      out.writeInt(projection.generations.size());
      for (Map.Entry<Integer, Generation> entry : projection.generations.entrySet()) {
        Generation generation = entry.getValue();
        out.writeInt(entry.getKey());
        out.writeBoolean(generation.shared);
        out.writeLong(generation.logIdentity.getMostSignificantBits());
        out.writeLong(generation.logIdentity.getLeastSignificantBits());
        out.writeInt(generation.partitions.size());
        for (Partition partition : generation.partitions) {
          out.writeLong(partition.token);
          out.writeLong(partition.position);
          out.writeInt(partition.parked.size());
          for (ParkedSource parked : partition.parked.values()) {
            out.writeUTF(parked.source());
            out.writeInt(parked.partition());
            out.writeLong(parked.firstPosition());
            out.writeLong(parked.lastPosition());
            out.writeLong(parked.events());
            out.writeUTF(parked.error());
            out.writeUTF(parked.action().name());
          }
        }
      }
      CRC32 checksum = new CRC32();
      checksum.update(bytes.toByteArray());
      out.writeLong(checksum.getValue());
    }
    return bytes.toByteArray();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @param file used only in error messages
   * @throws CheckpointStoreException if the bytes are truncated or corrupt
   */
  static LocalProjection decode(Path file, byte[] bytes) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      CRC32 checksum = new CRC32();
      checksum.update(bytes, 0, Math.max(0, bytes.length - Long.BYTES));
      if (bytes.length < 2 * Long.BYTES
          || in.readLong() != MAGIC
          || ByteBuffer.wrap(bytes).getLong(bytes.length - Long.BYTES) != checksum.getValue()) {
        throw new CheckpointStoreException(
            file + " is corrupt or not a checkpoint file; delete it to start from position 0",
            null);
      }
      LocalProjection projection = new LocalProjection();
      projection.live = in.readInt();
      int generations = in.readInt();
      for (int g = 0; g < generations; g++) {
        int number = in.readInt();
        boolean shared = in.readBoolean();
        UUID identity = new UUID(in.readLong(), in.readLong());
        int count = in.readInt();
        List<Partition> partitions = new ArrayList<>();
        for (int p = 0; p < count; p++) {
          partitions.add(partition(in));
        }
        projection.generations.put(number, new Generation(shared, identity, partitions));
      }
      return projection;
    } catch (IOException | IllegalArgumentException e) {
      throw new CheckpointStoreException(file + " cannot be parsed", e);
    }
  }

  private static Partition partition(DataInputStream in) throws IOException {
    Partition partition = new Partition();
    partition.token = in.readLong();
    partition.position = in.readLong();
    int parked = in.readInt();
    for (int i = 0; i < parked; i++) {
      ParkedSource source =
          new ParkedSource(
              in.readUTF(),
              in.readInt(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readUTF(),
              ParkedAction.valueOf(in.readUTF()));
      partition.parked.put(source.source(), source);
    }
    return partition;
  }
}
