package io.varve.node.backup;

import io.varve.node.raft.Salvage;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.sources.LogNames;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.StoreState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Finishes and describes copies of one node's store. Thread-safe. */
final class CopyMaker {
  private static final String SALVAGED_FILE = "salvaged-events";

  /** Caches the computed checksums of older tables that have no stored checksum. */
  private volatile Map<StoreFile, FileChecksum> read = Map.of();

  /**
   * Applies the rest of the node's Raft log to a copy.
   *
   * @param asked which events to return with the description, and how
   * @return a description with the salvage fields set
   */
  static StoreCopy.Builder salvage(Salvage salvage, Path files, BeginCopy asked)
      throws IOException {
    StoreCopy.Builder copy = StoreCopy.newBuilder().setSalvaged(true);
    // Outside the copy's directory, which gets replaced.
    Path draft = files.resolveSibling(files.getFileName() + "." + SALVAGED_FILE);
    try {
      Salvage.Result result =
          salvage.complete(files, reader -> collect(reader, asked, copy, draft));
      if (asked.getSalvagedAsFile()) {
        copy.getSalvagedFileBuilder().setName(SALVAGED_FILE).setBytes(Files.size(draft));
        Files.move(draft, files.resolve(SALVAGED_FILE));
      }
      return copy.setUnconfirmedFrom(result.unconfirmedFrom().getOrDefault(LogNames.DEFAULT, 0L))
          .putAllUnconfirmedLogs(result.unconfirmedFrom())
          .removeUnconfirmedLogs(LogNames.DEFAULT)
          .setLacks(result.lacks());
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private static void collect(
      LogReader reader, BeginCopy asked, StoreCopy.Builder copy, Path file) {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      if (asked.getSalvagedFilter().getAnyOfCount() == 0) {
        return;
      }
      try (EventCursor events = reader.filter(asked.getSalvagedFilter(), 1, Direction.FORWARD)) {
        for (Optional<StoredEvent> next = events.next(); next.isPresent(); next = events.next()) {
          if (asked.getSalvagedAsFile()) {
            next.get().toMessage().writeDelimitedTo(out);
          } else {
            copy.addSalvagedEvents(next.get().toMessage());
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Completes a copy's description from its files. */
  Copy describe(Path files, StoreCopy.Builder copy, Instant made) throws IOException {
    copy.setMade(Timestamps.ofMicros(ChronoUnit.MICROS.between(Instant.EPOCH, made)));
    Map<Path, FileChecksum> known = new HashMap<>();
    try (StoreContents contents = StoreContents.open(files, row -> {})) {
      LogSettings settings =
          contents
              .settings()
              .orElseThrow(
                  () -> new IOException("this node has no log: it has never applied an entry"));
      StoreState state = contents.state();
      copy.setLogIdentity(settings.logIdentity())
          .setLog(settings.log())
          .setHead(state.head())
          .setChainHash(state.chainHash())
          .setStoreFormat(contents.format())
          .setSummary(StoreSummaries.of(contents));
      if (state.head() > 0) {
        copy.setRecorded(Timestamps.ofMicros(state.recordedMicros()));
      }
      contents.tables().forEach(table -> known.put(table.path().getFileName(), table));
    }
    Map<StoreFile, FileChecksum> nowRead = new HashMap<>();
    for (Path path : FileTrees.children(files)) {
      if (path.endsWith(SALVAGED_FILE)) {
        continue;
      }
      StoreFile file =
          StoreFile.newBuilder()
              .setName(path.getFileName().toString())
              .setBytes(Files.size(path))
              .setWritten(Files.getLastModifiedTime(path).to(TimeUnit.NANOSECONDS))
              .build();
      FileChecksum whole = known.get(path.getFileName());
      if (whole == null) {
        whole = read.get(file);
        whole = whole == null ? FileChecksum.of(path) : whole;
        nowRead.put(file, whole);
      }
      copy.addFiles(file.toBuilder().setCrc32C((int) whole.crc32c()));
    }
    read = nowRead;
    return new Copy(files, files, copy.build());
  }
}
