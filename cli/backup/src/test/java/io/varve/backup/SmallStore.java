package io.varve.backup;

import com.google.protobuf.ByteString;
import io.varve.node.backup.StoreSummaries;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.StoreState;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** A store without a node, to make backups of. */
final class SmallStore implements AutoCloseable {

  private final Path directory;
  private final StoreCore core;
  private final String node;
  private int copies;

  /**
   * @param directory where it may write
   * @param identity the log's identity, 16 characters
   */
  SmallStore(Path directory, String node, String identity) {
    this.directory = directory;
    this.node = node;
    this.core = StoreCore.open(directory.resolve("store"), StoreOptions.defaults());
    apply(
        Command.newBuilder()
            .setFounding(
                Founding.newBuilder()
                    .setLogIdentity(ByteString.copyFromUtf8(identity))
                    .setLog("default")
                    .setDedupWindow(1_000)
                    .setScopeStepLimit(1_000)));
  }

  private void apply(Command.Builder command) {
    core.apply(
        1,
        core.appliedIndex() + 1,
        command.setFormat(StoreCore.COMMAND_FORMAT).build().toByteString());
  }

  /** Appends events of 100 bytes. */
  void append(int events) {
    for (int i = 0; i < events; i++) {
      NewEvent.Builder event =
          NewEvent.newBuilder()
              .setSource("s" + i % 7)
              .setType("Happened")
              .setData(ByteString.copyFrom(new byte[100]));
      apply(
          Command.newBuilder()
              .setAppendBatch(
                  AppendBatch.newBuilder()
                      .setRecordedMicros(core.appliedIndex() + 1)
                      .setSaltSeed(ByteString.copyFrom(new byte[16]))
                      .addAppends(Append.newBuilder().addEvents(event))));
    }
  }

  /** Returns a checkpoint of the store. */
  CopiedStore copy() throws IOException {
    Path checkpoint = directory.resolve("copy" + copies++);
    core.checkpoint(checkpoint);
    StoreCopy.Builder copy = StoreCopy.newBuilder();
    try (StoreContents contents = StoreContents.open(checkpoint, row -> {})) {
      StoreState state = contents.state();
      copy.setNodeId(node)
          .setClusterId(ByteString.copyFrom(new byte[16]))
          .setLogIdentity(contents.settings().orElseThrow().logIdentity())
          .setLog("default")
          .setHead(state.head())
          .setChainHash(state.chainHash())
          .setStoreFormat(1)
          .setSummary(StoreSummaries.of(contents));
    }
    for (Path path : FileTrees.children(checkpoint)) {
      FileChecksum file = FileChecksum.of(path);
      copy.addFiles(
          StoreFile.newBuilder()
              .setName(path.getFileName().toString())
              .setBytes(file.bytes())
              .setCrc32C((int) file.crc32c())
              .setWritten(Files.getLastModifiedTime(path).to(TimeUnit.NANOSECONDS)));
    }
    return new LocalCopy(checkpoint, copy.build());
  }

  /** Backs up a copy with the timestamp {@code taken}. */
  static BackupWriter.Written backUp(CopiedStore copy, BackupTarget target, Instant taken)
      throws IOException, InterruptedException {
    return new BackupWriter(target, "a test")
        .write(copy, new Backups(target).list(broken -> {}), taken, bytes -> {});
  }

  @Override
  public void close() {
    core.close();
  }

  record LocalCopy(Path checkpoint, StoreCopy description) implements CopiedStore {
    @Override
    public InputStream open(StoreFile file) throws IOException {
      return Files.newInputStream(checkpoint.resolve(file.getName()));
    }

    @Override
    public void close() {
      FileTrees.delete(checkpoint);
    }
  }
}
