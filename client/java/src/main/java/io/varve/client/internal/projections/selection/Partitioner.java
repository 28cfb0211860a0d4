package io.varve.client.internal.projections.selection;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

/** Maps a source to its partition. The mapping must never change or differ between processes. */
public final class Partitioner {

  private Partitioner() {}

  public static int partition(String source, int partitions) {
    if (partitions == 1) {
      return 0;
    }
    CRC32 hash = new CRC32();
    hash.update(source.getBytes(StandardCharsets.UTF_8));
    return (int) (hash.getValue() % partitions);
  }
}
