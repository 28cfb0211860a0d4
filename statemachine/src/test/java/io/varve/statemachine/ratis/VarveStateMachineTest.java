package io.varve.statemachine.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.UnknownCommandException;
import io.varve.statemachine.core.BitFlip;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.CorruptSnapshotException;
import io.varve.statemachine.snapshot.Entries;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.snapshot.StoreSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.ClientInvocationId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.SizeInBytes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The adapter, driven as Ratis drives it, on one thread. */
class VarveStateMachineTest {

  private static final ClientId CLIENT = ClientId.randomId();

  @TempDir Path root;
  private LiveStore store;
  private RaftStorage storage;
  private VarveStateMachine machine;
  private final Recorder recorder = new Recorder();
  private final List<Throwable> halts = new ArrayList<>();
  private final AtomicInteger requests = new AtomicInteger();

  /** The corruption reported during reads of the store. */
  private final List<String> damaged = new ArrayList<>();

  /** The errors that stop the state machine from applying entries. */
  private final List<Throwable> unusable = new ArrayList<>();

  /** The disk operations that failed. */
  private final List<String> diskFailures = new CopyOnWriteArrayList<>();

  private static final class Recorder implements ApplyListener {
    private final List<Long> calls = new ArrayList<>();
    private long index = -1;
    private long head;

    @Override
    public void onLogging(ClientInvocationId id) {}

    @Override
    public void onOutcomes(ClientInvocationId id, List<AppendOutcome> outcomes) {
      assertThat(id.getClientId()).isEqualTo(CLIENT);
      calls.add(id.getLongId());
    }

    @Override
    public void onApplied(long appliedIndex, long newHead) {
      assertThat(appliedIndex).isGreaterThan(index);
      index = appliedIndex;
      head = newHead;
    }
  }

  @BeforeEach
  void openStore() throws IOException {
    store =
        LiveStore.open(
            root.resolve("store"), StoreOptions.defaults(), (what, cause) -> damaged.add(what));
    storage =
        RaftStorage.newBuilder()
            .setDirectory(Files.createDirectories(root.resolve("raft")).toFile())
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
            .build();
    storage.initialize();
  }

  @AfterEach
  void close() throws IOException {
    if (machine != null) {
      machine.close();
    }
    store.close();
    storage.close();
  }

  private void start() throws IOException {
    start(Long.MAX_VALUE);
  }

  private void start(long logBytes) throws IOException {
    machine =
        new VarveStateMachine(
            store,
            recorder,
            (why, cause) -> halts.add(cause),
            new DiskGuard() {
              @Override
              public void onDamage(CorruptStoreException damage) {
                unusable.add(damage);
              }

              @Override
              public void onDiskFailure(String what, Throwable cause) {
                diskFailures.add(what);
              }
            },
            new SnapshotPolicy(logBytes, 2));
    RaftServer server =
        (RaftServer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, arguments) -> {
                  return switch (method.getName()) {
                    case "getId" -> RaftPeerId.valueOf("n1");
                    case "snapshotManagementAsync" -> {
                      requests.incrementAndGet();
                      yield new CompletableFuture<>();
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                  };
                });
    machine.initialize(server, RaftGroupId.randomId(), storage);
  }

  private void apply(long index, ByteString command) {
    LogEntryProto entry =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(index)
            .setStateMachineLogEntry(
                StateMachineLogEntryProto.newBuilder()
                    .setClientId(CLIENT.toByteString())
                    .setCallId(index + 1_000)
                    .setLogData(
                        org.apache.ratis.thirdparty.com.google.protobuf.ByteString.copyFrom(
                            command.asReadOnlyByteBuffer())))
            .build();
    TransactionContext context =
        TransactionContext.newBuilder()
            .setStateMachine(machine)
            .setLogEntry(entry)
            .setServerRole(RaftPeerRole.FOLLOWER)
            .build();
    machine.applyTransaction(context).join();
  }

  private void applyUpTo(long last) {
    for (long index = machine.getLastAppliedTermIndex().getIndex() + 1; index <= last; index++) {
      apply(index, index == 0 ? Entries.founding() : Entries.append("s"));
    }
  }

  private void takeSnapshot() {
    long taken = machine.snapshots().taken();
    machine.takeSnapshot();
    Awaitility.await().until(() -> machine.snapshots().taken() > taken);
  }

  @Test
  void outcomesAreRoutedByClientAndCall() throws IOException {
    start();

    applyUpTo(3);

    assertThat(recorder.calls).containsExactly(1_000L, 1_001L, 1_002L, 1_003L);
    assertThat(recorder.head).isEqualTo(3);
    assertThat(machine.getLastAppliedTermIndex()).isEqualTo(TermIndex.valueOf(1, 3));
  }

  @Test
  void alreadyAppliedEntriesAndNotificationsAreSkipped() throws IOException {
    Entries.fill(store.core(), 5);
    store.core().advance(1, 6);
    start();
    assertThat(machine.getLastAppliedTermIndex().getIndex()).isEqualTo(6);

    // Ratis has no snapshot, so it begins at 0.
    apply(0, Entries.founding());
    machine.notifyTermIndexUpdated(1, 1);
    for (long index = 2; index <= 5; index++) {
      apply(index, Entries.append("again"));
    }
    machine.notifyTermIndexUpdated(1, 6);

    assertThat(recorder.calls).isEmpty();
    assertThat(store.reader().version("again")).isZero();
    assertThat(machine.getLastAppliedTermIndex().getIndex()).isEqualTo(6);
    apply(7, Entries.append("new"));
    assertThat(recorder.calls).containsExactly(1_007L);
    assertThat(halts).isEmpty();
  }

  @Test
  void applyFailureHaltsAndRejectsLaterEntries() throws IOException {
    start();
    applyUpTo(2);

    assertThatThrownBy(() -> apply(3, ByteString.copyFromUtf8("no command at all")))
        .isInstanceOf(IllegalStateException.class);

    assertThat(halts).singleElement().isInstanceOf(UnknownCommandException.class);
    assertThatThrownBy(() -> apply(4, Entries.append("s")))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> machine.notifyTermIndexUpdated(1, 5))
        .isInstanceOf(IllegalStateException.class);
    assertThat(store.core().appliedIndex()).isEqualTo(2);
    assertThat(halts).hasSize(1);
    assertThat(machine.takeSnapshot()).isEqualTo(-1);
  }

  @Test
  void latestSnapshotDoesNotAdvanceWithAppliedIndex() throws IOException {
    start();
    assertThat(machine.getLatestSnapshot()).isNull();
    applyUpTo(3);
    takeSnapshot();
    applyUpTo(9);

    assertThat(machine.getLatestSnapshot().getTermIndex()).isEqualTo(TermIndex.valueOf(1, 3));
    assertThat(machine.getLatestSnapshot()).isSameAs(machine.getLatestSnapshot());
    assertThat(machine.snapshots().maxHoldNanos()).isPositive();
  }

  @Test
  void failedSnapshotLeavesNoTemporaryFiles() throws IOException {
    start();
    applyUpTo(3);
    Files.delete(root.resolve("raft/sm"));

    machine.takeSnapshot();

    assertThat(machine.snapshots().maxHoldNanos()).as("it was begun").isPositive();
    Awaitility.await().until(() -> root.resolve("raft/tmp").toFile().list().length == 0);
    assertThat(machine.snapshots().taken()).isZero();
  }

  @Test
  void raftLogIsPurgedUpToThePreviousSnapshot() throws IOException {
    start();
    applyUpTo(3);
    assertThat(machine.takeSnapshot()).as("nothing is complete yet").isEqualTo(-1);
    Awaitility.await().until(() -> machine.snapshots().taken() == 1);
    applyUpTo(6);
    assertThat(machine.takeSnapshot()).isEqualTo(3);
    Awaitility.await().until(() -> machine.snapshots().taken() == 2);
    assertThat(machine.takeSnapshot()).as("there is nothing new").isEqualTo(-1);
  }

  @Test
  void snapshotInTransferAndLaterRaftLogAreRetained() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    Path sent = machine.getLatestSnapshot().getFiles().get(0).getPath();
    for (long index = 6; index <= 15; index += 3) {
      applyUpTo(index);
      long purge = machine.takeSnapshot();
      assertThat(purge).isLessThanOrEqualTo(3);
      long expected = index / 3;
      Awaitility.await().until(() -> machine.snapshots().taken() == expected);
    }
    assertThat(sent).exists();
  }

  @Test
  void noSnapshotIsTakenDuringReplay() throws IOException {
    Entries.fill(store.core(), 5);
    start(1);
    apply(0, Entries.founding());
    apply(1, Entries.append("s"));

    assertThat(machine.takeSnapshot()).isEqualTo(-1);
    assertThat(requests).hasValue(0);

    for (long index = 2; index <= 5; index++) {
      apply(index, Entries.append("s"));
    }
    Awaitility.await().until(() -> requests.get() > 0);
    takeSnapshot();
    assertThat(machine.getLatestSnapshot().getIndex()).isEqualTo(5);
  }

  @Test
  void snapshotIsRequestedOnceWhenLogBytesExceedThreshold() throws IOException {
    start(2_000);
    applyUpTo(3);
    assertThat(requests).hasValue(0);

    applyUpTo(40);

    Awaitility.await().until(() -> requests.get() > 0);
    assertThat(requests).as("once, until it is taken").hasValue(1);
  }

  @Test
  void newerSnapshotReplacesStoreAtStartup() throws IOException {
    start();
    applyUpTo(9);
    takeSnapshot();
    machine.close();
    store.close();
    FileTrees.delete(root.resolve("store"));
    store = LiveStore.open(root.resolve("store"), StoreOptions.defaults());

    start();

    assertThat(store.reader().head()).isEqualTo(9);
    assertThat(machine.getLastAppliedTermIndex()).isEqualTo(TermIndex.valueOf(1, 9));
    apply(10, Entries.append("s"));
    assertThat(store.reader().head()).isEqualTo(10);
  }

  @Test
  void unopenableSnapshotAtStartupIsADiskFailure() throws IOException {
    start();
    applyUpTo(9);
    takeSnapshot();
    Path file = machine.snapshots().newest().orElseThrow().directory().resolve("CURRENT");
    machine.close();
    store.close();
    FileTrees.delete(root.resolve("store"));
    store = LiveStore.open(root.resolve("store"), StoreOptions.defaults());
    Files.delete(file);
    Files.createSymbolicLink(file, file);

    start();

    assertThat(diskFailures).containsExactly("a snapshot cannot be adopted");
    assertThat(unusable).isEmpty();
  }

  @Test
  void installedSnapshotReplacesStore() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    receive(50);

    machine.pause();
    assertThat(machine.getLifeCycleState()).isEqualTo(LifeCycle.State.PAUSED);
    publishReceived();
    machine.reinitialize();

    assertThat(machine.getLifeCycleState()).isEqualTo(LifeCycle.State.RUNNING);
    assertThat(machine.getLatestSnapshot().getTermIndex()).isEqualTo(TermIndex.valueOf(1, 50));
    assertThat(machine.getLastAppliedTermIndex()).isEqualTo(TermIndex.valueOf(1, 50));
    assertThat(recorder.index).isEqualTo(50);
    assertThat(recorder.head).isEqualTo(50);
    assertThat(root.resolve("raft/tmp")).isEmptyDirectory();
    apply(51, Entries.append("s"));
    assertThat(store.reader().head()).isEqualTo(51);
    takeSnapshot();
    assertThat(machine.getLatestSnapshot().getIndex()).isEqualTo(51);
    assertThat(halts).isEmpty();
  }

  @Test
  void unopenableInstalledSnapshotDoesNotFallBackToOlderOne() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    receive(50);
    machine.pause();
    publishReceived();
    Path list = root.resolve("raft/sm/snapshot-1-50/CHECKSUMS");
    Files.delete(list);
    Files.createSymbolicLink(list, list);

    machine.reinitialize();

    assertThat(diskFailures).containsExactly("an installed snapshot cannot be adopted");
    assertThat(machine.getLatestSnapshot()).as("the older one is behind the log").isNull();
  }

  @Test
  void corruptInstalledSnapshotIsRejectedAndStopsApply() throws IOException {
    start();
    applyUpTo(3);
    receive(50);
    machine.pause();
    publishReceived();
    Path snapshot = root.resolve("raft/sm/snapshot-1-50");
    Files.writeString(snapshot.resolve("CURRENT"), "damaged");

    machine.reinitialize();

    assertThat(unusable).singleElement().isInstanceOf(CorruptSnapshotException.class);
    assertThat(halts).isEmpty();
    assertThat(store.reader().head()).as("the store is as it was").isEqualTo(3);

    // The server must be able to restart, so that the node detects the corruption.
    machine.close();
    start();
    assertThat(unusable).hasSize(2);
    // Ratis's apply thread must finish, or closing the server would hang.
    apply(51, Entries.append("s"));
    assertThat(machine.takeSnapshot()).isEqualTo(-1);
    assertThat(store.reader().head()).as("nothing more is applied").isEqualTo(3);
  }

  @Test
  void receivedSnapshotIsNeverInstalledAfterFsyncFailure() throws IOException {
    start();
    applyUpTo(3);
    receive(50);
    Path file = root.resolve("raft/tmp/snapshot-4711/snapshot-1-50/CURRENT");
    byte[] content = Files.readAllBytes(file);
    Files.delete(file);
    // Fsync fails on this device.
    Files.createSymbolicLink(file, Path.of("/dev/null"));
    Awaitility.await().until(() -> !diskFailures.isEmpty());
    Files.delete(file);
    Files.write(file, content);

    assertThatThrownBy(machine::pause).isInstanceOf(UncheckedIOException.class);

    assertThat(diskFailures).contains("a received snapshot cannot be written");
    apply(4, Entries.append("s"));
    assertThat(store.reader().head()).as("nothing more is applied").isEqualTo(3);
  }

  @Test
  void failureToPublishReceivedSnapshotIsADiskFailure() throws IOException {
    start();
    applyUpTo(3);
    receive(50);
    machine.pause();

    // Ratis has failed to rename it, and restarts the transfer.
    Files.createDirectories(root.resolve("raft/tmp/snapshot-4712"));

    Awaitility.await().until(() -> !diskFailures.isEmpty());
  }

  @Test
  void corruptSnapshotIsMarkedUnusableAndReplaced() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    StoreSnapshot first = machine.snapshots().newest().orElseThrow();
    SnapshotInfo sent = machine.getLatestSnapshot();
    assertThat(machine.snapshots().isSound(sent)).isTrue();

    machine
        .snapshots()
        .onDamage(first.directory().resolve("CURRENT"), new CorruptStoreException("test"));

    assertThat(machine.snapshots().isSound(sent)).isFalse();
    assertThat(machine.getLatestSnapshot()).as("Ratis still builds on it").isSameAs(sent);
    Awaitility.await().until(() -> requests.get() == 1);
    applyUpTo(5);
    takeSnapshot();
    assertThat(machine.snapshots().isSound(machine.getLatestSnapshot())).isTrue();
    assertThat(first.directory()).doesNotExist();
    assertThat(damaged).isEmpty();
  }

  @Test
  void snapshotWithCorruptChecksumFileIsReplaced() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    SnapshotInfo first = machine.getLatestSnapshot();
    Path list = machine.snapshots().newest().orElseThrow().directory().resolve("CHECKSUMS");
    Files.writeString(list, "damaged");

    machine.snapshots().onDamage(list, new CorruptStoreException("test"));

    assertThat(machine.snapshots().isSound(first)).isFalse();
    applyUpTo(5);
    assertThat(machine.takeSnapshot()).as("the log is still needed").isEqualTo(-1);
    Awaitility.await().until(() -> machine.snapshots().taken() == 2);
    assertThat(list.getParent()).doesNotExist();
  }

  @Test
  void corruptSnapshotFileSharedWithStoreIsReportedAsStoreCorruption() throws IOException {
    start();
    applyUpTo(3);
    takeSnapshot();
    Path table =
        machine.getLatestSnapshot().getFiles().stream()
            .map(FileInfo::getPath)
            .filter(path -> path.toString().endsWith(".sst"))
            .findFirst()
            .orElseThrow();

    machine.snapshots().onDamage(table, new CorruptStoreException("test"));

    assertThat(damaged).containsExactly(table.toString());
    assertThat(requests).hasValue(0);
  }

  @Test
  void snapshotTransferAbortsBeforeCompletingACorruptFile() throws IOException {
    start();
    applyUpTo(200);
    takeSnapshot();
    SnapshotInfo snapshot = machine.getLatestSnapshot();
    int files = snapshot.getFiles().size();
    assertThat(filesSent(snapshot)).isEqualTo(files);
    SplittableRandom random = new SplittableRandom(23);
    for (int i = 0; i < files; i++) {
      Path file = snapshot.getFiles().get(i).getPath();
      if (Files.size(file) > 0) {
        long bit = random.nextLong(Files.size(file) * Byte.SIZE);
        BitFlip.at(file, bit);
        assertThat(filesSent(snapshot)).as("bit %s of %s", bit, file).isEqualTo(i);
        BitFlip.at(file, bit);
      }
    }
  }

  /** Returns the number of files sent completely before the transfer ends. */
  private int filesSent(SnapshotInfo snapshot) throws IOException {
    List<InstallSnapshotRequestProto> chunks = new ArrayList<>();
    for (FileInfo file : snapshot.getFiles()) {
      byte[] bytes = Files.readAllBytes(file.getPath());
      int from = 0;
      do {
        int length = Math.min(1_000, bytes.length - from);
        FileChunkProto chunk =
            FileChunkProto.newBuilder()
                .setFilename("sm/" + file.getPath().getFileName())
                .setData(
                    org.apache.ratis.thirdparty.com.google.protobuf.ByteString.copyFrom(
                        bytes, from, length))
                .setDone(from + length == bytes.length)
                .build();
        chunks.add(
            InstallSnapshotRequestProto.newBuilder()
                .setSnapshotChunk(SnapshotChunkProto.newBuilder().addFileChunks(chunk))
                .build());
        from += length;
      } while (from < bytes.length);
    }
    int whole = 0;
    Iterator<InstallSnapshotRequestProto> sent =
        machine.snapshots().checked(snapshot, chunks.iterator());
    try {
      while (sent.hasNext()) {
        whole += sent.next().getSnapshotChunk().getFileChunks(0).getDone() ? 1 : 0;
      }
    } catch (CorruptSnapshotException e) {
      return whole;
    }
    return whole;
  }

  /** Puts a snapshot into Ratis's directory for incoming transfers. */
  private void receive(long index) {
    machine.snapshots().beginTransfer("4711");
    Path received = root.resolve("raft/tmp/snapshot-4711");
    SnapshotDirectory other =
        SnapshotDirectory.open(root.resolve("other/sm"), root.resolve("other/tmp"));
    try (StoreCore core = StoreCore.open(root.resolve("other/store"), StoreOptions.defaults())) {
      Entries.fill(core, index);
      core.checkpoint(other.prepare(1, index));
    }
    other.complete(1, index, List.of());
    StoreSnapshot snapshot = other.publish(1, index);
    try {
      Files.createDirectories(received);
      Files.move(snapshot.directory(), received.resolve(snapshot.directory().getFileName()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** As Ratis does: the whole directory is replaced. */
  private void publishReceived() throws IOException {
    Files.move(root.resolve("raft/sm"), root.resolve("raft/sm.tmp1"));
    Files.move(root.resolve("raft/tmp/snapshot-4711"), root.resolve("raft/sm"));
    FileTrees.delete(root.resolve("raft/sm.tmp1"));
  }
}
