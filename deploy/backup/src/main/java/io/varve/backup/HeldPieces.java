package io.varve.backup;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The pieces that a target has and that can be read, with their lengths. Thread-safe. */
final class HeldPieces {
  private final Map<String, Long> lengths = new ConcurrentHashMap<>();

  /** Lists them. */
  HeldPieces(BackupTarget target) throws IOException {
    for (BackupTarget.Item item : target.list(Backups.PIECES)) {
      if (!item.archived()) {
        lengths.put(item.name().substring(Backups.PIECES.length() + 1), item.bytes());
      }
    }
  }

  /** Whether every piece of a file is there, and as long as it should be. */
  boolean hasAllOf(BackupFile file) {
    return IntStream.range(0, file.pieces().size())
        .allMatch(i -> lengths.getOrDefault(file.pieces().get(i), -1L) == file.pieceBytes(i));
  }

  /** Notes that a piece is about to be written; whether it needs to be. */
  boolean add(String sha256, long length) {
    Long before = lengths.put(sha256, length);
    return before == null || before != length;
  }
}
