package io.varve.backup;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The readable chunks in a target, with their lengths. Thread-safe. */
final class HeldPieces {
  private final Map<String, Long> lengths = new ConcurrentHashMap<>();

  HeldPieces(BackupTarget target) throws IOException {
    for (BackupTarget.Item item : target.list(Backups.PIECES)) {
      if (!item.archived()) {
        lengths.put(item.name().substring(Backups.PIECES.length() + 1), item.bytes());
      }
    }
  }

  /** Whether every chunk of the file exists with the expected length. */
  boolean hasAllOf(BackupFile file) {
    return IntStream.range(0, file.pieces().size())
        .allMatch(i -> lengths.getOrDefault(file.pieces().get(i), -1L) == file.pieceBytes(i));
  }

  /** Registers a chunk and returns whether it still needs to be written. */
  boolean add(String sha256, long length) {
    Long before = lengths.put(sha256, length);
    return before == null || before != length;
  }
}
