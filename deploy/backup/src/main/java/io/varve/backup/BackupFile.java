package io.varve.backup;

import java.util.List;

/**
 * A file of the store that was backed up.
 *
 * @param name its name, without a directory
 * @param bytes its length
 * @param crc32c the CRC-32C of its content, unsigned, as the node knew it
 * @param written when the node last wrote to it, nanoseconds since 1970: with name, length and
 *     checksum it tells the next backup from the same node that it is the same file
 * @param pieces the SHA-256 of each of its pieces in order, 64 hexadecimal digits; all but the last
 *     have {@link #PIECE_BYTES}
 */
public record BackupFile(String name, long bytes, long crc32c, long written, List<String> pieces) {

  /** How long a piece is at most. */
  public static final int PIECE_BYTES = 16 << 20;

  public BackupFile {
    pieces = List.copyOf(pieces);
  }

  /** How long the piece with this number is, counted from 0. */
  long pieceBytes(int number) {
    return Math.min(PIECE_BYTES, bytes - (long) number * PIECE_BYTES);
  }
}
