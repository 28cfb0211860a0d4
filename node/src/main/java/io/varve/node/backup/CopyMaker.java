package io.varve.node.backup;

import io.varve.node.raft.Salvage;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.scrub.WholeFile;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.LogSettings;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.StoreState;
import java.io.IOException;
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
  /** Tables that were written before checksums were kept, and had to be read for theirs. */
  private volatile Map<StoreFile, WholeFile> read = Map.of();

  /**
   * Applies the rest of the node's Raft log to a copy.
   *
   * @param wanted which events to put into the description; an empty one = none
   * @return the part of the description that tells of it
   */
  static StoreCopy.Builder salvage(Salvage salvage, Path files, Filter wanted) throws IOException {
    StoreCopy.Builder copy = StoreCopy.newBuilder().setSalvaged(true);
    Salvage.Result result =
        salvage.complete(
            files,
            reader -> {
              if (wanted.getAnyOfCount() > 0) {
                try (EventCursor events = reader.filter(wanted, 1, Direction.FORWARD)) {
                  for (Optional<StoredEvent> next = events.next();
                      next.isPresent();
                      next = events.next()) {
                    copy.addSalvagedEvents(next.get().toMessage());
                  }
                }
              }
            });
    return copy.setUnconfirmedFrom(result.unconfirmedFrom()).setLacks(result.lacks());
  }

  /** Adds what the files themselves say to what is known of a copy. */
  Copy describe(Path files, StoreCopy.Builder copy, Instant made) throws IOException {
    copy.setMade(Timestamps.ofMicros(ChronoUnit.MICROS.between(Instant.EPOCH, made)));
    Map<Path, WholeFile> known = new HashMap<>();
    try (StoreContents contents = StoreContents.open(files, row -> {})) {
      LogSettings settings =
          contents
              .settings()
              .orElseThrow(() -> new IOException("this node has no log: it never had an entry"));
      StoreState state = contents.state();
      copy.setLogIdentity(settings.logIdentity())
          .setLog(settings.log())
          .setHead(state.head())
          .setChainHash(state.chainHash())
          .setStoreFormat(contents.format());
      if (state.head() > 0) {
        copy.setRecorded(Timestamps.ofMicros(state.recordedMicros()));
      }
      contents.tables().forEach(table -> known.put(table.path().getFileName(), table));
    }
    Map<StoreFile, WholeFile> nowRead = new HashMap<>();
    for (Path path : FileTrees.children(files)) {
      StoreFile file =
          StoreFile.newBuilder()
              .setName(path.getFileName().toString())
              .setBytes(Files.size(path))
              .setWritten(Files.getLastModifiedTime(path).to(TimeUnit.NANOSECONDS))
              .build();
      WholeFile whole = known.get(path.getFileName());
      if (whole == null) {
        whole = read.get(file);
        whole = whole == null ? WholeFile.of(path) : whole;
        nowRead.put(file, whole);
      }
      copy.addFiles(file.toBuilder().setCrc32C((int) whole.crc32c()));
    }
    read = nowRead;
    return new Copy(files, copy.build());
  }
}
