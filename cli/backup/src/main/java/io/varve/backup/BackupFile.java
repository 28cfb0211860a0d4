package io.varve.backup;

import java.util.List;

/**
 * A store file in a backup.
 *
 * @param name the file name, without a directory
 * @param bytes the length
 * @param crc32c the unsigned CRC-32C reported by the node
 * @param written the modification time in nanoseconds since 1970; the node's next backup uses it,
 *     with name, length and checksum, to recognize an unchanged file
 * @param chunks the SHA-256 of each chunk in order, 64 hexadecimal digits; all chunks but the last
 *     are {@link #CHUNK_BYTES} long
 */
public record BackupFile(String name, long bytes, long crc32c, long written, List<String> chunks) {

  /** The maximum chunk size. */
  public static final int CHUNK_BYTES = 16 << 20;

  public BackupFile {
    chunks = List.copyOf(chunks);
  }

  /** Returns the length of the chunk at a zero-based index. */
  long chunkBytes(int number) {
    return Math.min(CHUNK_BYTES, bytes - (long) number * CHUNK_BYTES);
  }
}
