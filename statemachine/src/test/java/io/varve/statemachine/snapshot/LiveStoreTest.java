package io.varve.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.BitFlip;
import io.varve.statemachine.core.StoreCore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacing the store with a snapshot, and recovery from a kill at each step. */
class LiveStoreTest {

  @TempDir Path root;

  private LiveStore open() {
    return LiveStore.open(root.resolve("store"), StoreOptions.defaults());
  }

  /** Returns a snapshot at index {@code events}, with that many events. */
  private StoreSnapshot snapshot(long events) {
    SnapshotDirectory directory = SnapshotDirectory.open(root.resolve("sm"), root.resolve("tmp"));
    try (StoreCore core = StoreCore.open(root.resolve("other"), StoreOptions.defaults())) {
      Entries.fill(core, events);
      core.checkpoint(directory.prepare(1, events));
      directory.complete(1, events, List.of());
      return directory.publish(1, events);
    }
  }

  @Test
  void storeSurvivesReopen() {
    try (LiveStore store = open()) {
      assertThat(store.core().appliedIndex()).isEqualTo(-1);
      Entries.fill(store.core(), 10);
    }
    try (LiveStore store = open()) {
      assertThat(store.core().appliedIndex()).isEqualTo(10);
      assertThat(store.reader().head()).isEqualTo(10);
    }
    assertThat(LiveStore.locate(root.resolve("store"))).contains(root.resolve("store/1"));
    assertThat(LiveStore.locate(root.resolve("nothing"))).isEmpty();
  }

  @Test
  void replaceSwitchesReaderWhileOpenCursorsKeepOldStore() {
    StoreSnapshot snapshot = snapshot(50);
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
      LogReader reader = store.reader();
      EventCursor old = reader.log(1, Direction.FORWARD);

      store.replace(snapshot);

      assertThat(store.reader()).isSameAs(reader);
      assertThat(reader.head()).isEqualTo(50);
      assertThat(reader.appliedIndex()).isEqualTo(50);
      assertThat(store.core().appliedIndex()).isEqualTo(50);
      assertThat(store.generations()).containsExactly("1", "2");
      for (long position = 1; position <= 5; position++) {
        assertThat(old.next().orElseThrow().position()).isEqualTo(position);
      }
      assertThat(old.next()).as("the old cursor ends where its store ended").isEmpty();

      old.close();
      assertThat(store.generations())
          .as("the old store goes with its last cursor")
          .containsExactly("2");
      Entries.fill(store.core(), 60);
      assertThat(reader.head()).isEqualTo(60);
    }
    try (LiveStore store = open()) {
      assertThat(store.core().appliedIndex()).isEqualTo(60);
    }
    SnapshotDirectory.verify(snapshot);
  }

  @Test
  void queriesUseNewStoreAfterReplace() {
    StoreSnapshot snapshot = snapshot(50);
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
      LogReader reader = store.reader();
      store.replace(snapshot);

      LogReader direct = store.core().reader();
      assertThat(reader.sources("", "", 10)).isEqualTo(direct.sources("", "", 10));
      assertThat(reader.sources("", "", 10).sources()).isNotEmpty();
      String source = reader.sources("", "", 10).sources().get(0).source();
      assertThat(reader.latest(source, "", "", 10, 1_000))
          .isEqualTo(direct.latest(source, "", "", 10, 1_000));
      assertThat(reader.positionAt(Long.MAX_VALUE)).isEqualTo(50);
      assertThat(reader.lastSequence("client", "buffer")).isZero();
      assertThat(reader.chainHash(50)).isPresent().isEqualTo(direct.chainHash(50));
      assertThat(reader.statistics().columnFamilies())
          .isEqualTo(direct.statistics().columnFamilies());
    }
  }

  @Test
  void manyReplacementsLeaveOneGeneration() {
    try (LiveStore store = open()) {
      for (long events = 10; events <= 40; events += 10) {
        store.replace(snapshot(events));
        assertThat(store.reader().head()).isEqualTo(events);
      }
      assertThat(store.generations()).containsExactly("5");
    }
  }

  @Test
  void killWhilePreparingNextGenerationKeepsOldStore() throws IOException {
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
    }
    Path half = root.resolve("store/2.tmp");
    Files.createDirectories(half);
    Files.writeString(half.resolve("CURRENT"), "half");

    try (LiveStore store = open()) {
      assertThat(store.reader().head()).isEqualTo(5);
      assertThat(store.generations()).containsExactly("1");
    }
  }

  @Test
  void killAfterRenamingNextGenerationOpensNewStore() throws IOException {
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
    }
    StoreSnapshot snapshot = snapshot(50);
    Path next = root.resolve("store/2");
    Files.createDirectories(next);
    for (Path path : SnapshotDirectory.paths(snapshot)) {
      Files.copy(path, next.resolve(path.getFileName()));
    }
    Files.delete(next.resolve("CHECKSUMS"));

    try (LiveStore store = open()) {
      assertThat(store.reader().head()).isEqualTo(50);
      assertThat(store.generations()).containsExactly("2");
    }
  }

  @Test
  void generationsAreComparedAsNumbers() throws IOException {
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
    }
    Files.move(root.resolve("store/1"), root.resolve("store/10"));
    Files.createDirectories(root.resolve("store/9"));

    try (LiveStore store = open()) {
      assertThat(store.reader().head()).isEqualTo(5);
      assertThat(store.generations()).containsExactly("10");
    }
  }

  @Test
  void corruptSnapshotDoesNotReplaceStore() throws IOException {
    StoreSnapshot snapshot = snapshot(50);
    Path sst =
        SnapshotDirectory.paths(snapshot).stream()
            .filter(path -> path.toString().endsWith(".sst"))
            .findFirst()
            .orElseThrow();
    byte[] bytes = Files.readAllBytes(sst);
    bytes[bytes.length / 2] ^= 1;
    Files.write(sst, bytes);

    try (LiveStore store = open()) {
      Entries.fill(store.core(), 5);
      assertThatThrownBy(() -> store.replace(snapshot))
          .isInstanceOf(CorruptSnapshotException.class)
          .hasMessageContaining(sst.getFileName().toString());
      assertThat(store.reader().head()).isEqualTo(5);
      assertThat(store.generations()).containsExactly("1");
    }
  }

  @Test
  void corruptionFailsReadsAndNotifiesListener() throws IOException {
    try (LiveStore store = open()) {
      Entries.fill(store.core(), 50);
    }
    Path events;
    try (Stream<Path> files = Files.list(root.resolve("store/1"))) {
      events =
          files
              .filter(path -> path.toString().endsWith(".sst"))
              .max(Comparator.comparingLong(path -> path.toFile().length()))
              .orElseThrow();
    }
    BitFlip.at(events, 1_000);
    List<Throwable> reported = new ArrayList<>();

    try (LiveStore store =
        LiveStore.open(
            root.resolve("store"), StoreOptions.defaults(), (what, cause) -> reported.add(cause))) {
      assertThat(store.reader().head()).isEqualTo(50);
      assertThat(reported).isEmpty();
      assertThatThrownBy(() -> store.reader().event(1)).isInstanceOf(CorruptStoreException.class);
      assertThat(reported).hasSize(1);
      try (EventCursor cursor = store.reader().log(1, Direction.FORWARD)) {
        assertThatThrownBy(cursor::next).isInstanceOf(CorruptStoreException.class);
      }
      assertThat(reported).hasSize(2);
    }
  }

  @Test
  void corruptStoreServesReadsUntilReplacementCatchesUp() {
    StoreSnapshot snapshot = snapshot(50);
    List<Throwable> reported = new ArrayList<>();
    try (LiveStore store =
        LiveStore.open(
            root.resolve("store"), StoreOptions.defaults(), (what, cause) -> reported.add(cause))) {
      Entries.fill(store.core(), 60);
      store.core().flush();
      for (CheckedFile table : store.reader().files()) {
        BitFlip.at(table.path(), 8 * 100);
      }

      store.clear();

      assertThat(store.core().appliedIndex()).isEqualTo(-1);
      assertThat(store.reader().head()).isEqualTo(60);
      assertThatThrownBy(() -> store.reader().event(1)).isInstanceOf(CorruptStoreException.class);
      assertThat(reported).as("the successor is not damaged").isEmpty();
      store.replace(snapshot);
      Entries.fill(store.core(), 59);
      store.switchReadersIfCaughtUp();
      assertThatThrownBy(() -> store.reader().event(1)).isInstanceOf(CorruptStoreException.class);
      Entries.fill(store.core(), 60);
      store.switchReadersIfCaughtUp();
      assertThat(store.reader().event(1)).isInstanceOf(StoredEvent.class);
      assertThat(store.generations()).containsExactly("3");
    }
  }

  @Test
  void closeRejectsNewReadsButKeepsOpenCursorsUsable() {
    LiveStore store = open();
    Entries.fill(store.core(), 5);
    LogReader reader = store.reader();
    EventCursor cursor = reader.log(1, Direction.FORWARD);
    assertThat(cursor.next()).isPresent();

    store.close();

    assertThatThrownBy(reader::head).isInstanceOf(LogClosedException.class);
    assertThatThrownBy(() -> reader.log(1, Direction.FORWARD))
        .isInstanceOf(LogClosedException.class);
    assertThat(cursor.next()).as("an open cursor keeps what it reads open").isPresent();
    cursor.close();
  }
}
