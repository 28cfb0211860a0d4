package io.varve.backup;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The readable chunks in a target, with their lengths. Thread-safe. */
final class HeldChunks {
  private final Map<String, Long> lengths = new ConcurrentHashMap<>();

  HeldChunks(BackupTarget target) throws IOException {
    for (BackupTarget.Item item : target.list(Backups.CHUNKS)) {
      if (!item.archived()) {
        lengths.put(item.name().substring(Backups.CHUNKS.length() + 1), item.bytes());
      }
    }
  }

  /** Whether every chunk of the file exists with the expected length. */
  boolean hasAllOf(BackupFile file) {
    return IntStream.range(0, file.chunks().size())
        .allMatch(i -> lengths.getOrDefault(file.chunks().get(i), -1L) == file.chunkBytes(i));
  }

  /** Registers a chunk and returns whether it still needs to be written. */
  boolean add(String sha256, long length) {
    Long before = lengths.put(sha256, length);
    return before == null || before != length;
  }
}
