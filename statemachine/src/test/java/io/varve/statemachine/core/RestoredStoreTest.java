package io.varve.statemachine.core;

import static io.varve.statemachine.core.TestLog.append;
import static io.varve.statemachine.core.TestLog.event;
import static io.varve.statemachine.core.TestLog.withId;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store restored to a position equals one whose log ended there. */
class RestoredStoreTest {

  private static final ByteString NEW_IDENTITY = ByteString.copyFromUtf8("fedcba9876543210");
  private static final StoreOptions OPTIONS = StoreOptions.defaults();

  /** The number of entries in the shorter log. */
  private static final int STOP = 130;

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(longs = 1)
  void restoreToPositionEqualsLogThatEndedThere(long seed) {
    Path whole = directory.resolve("whole");
    Path stopped = directory.resolve("stopped");
    write(seed, whole, 400);
    long position = write(seed, stopped, STOP);

    RestoreResult taken =
        RestoredStore.begin(whole, OPTIONS, RestorePoint.at(position), NEW_IDENTITY).get("default");

    StoreAudit.Report audit = StoreAudit.run(whole);
    assertThat(audit.problems()).isEmpty();
    assertThat(audit.chainHash()).isEqualTo(StoreAudit.run(stopped).chainHash());
    assertThat(contents(whole)).isEqualTo(contents(stopped));
    assertThat(taken.position()).isEqualTo(position);
    assertThat(taken.head()).isGreaterThan(position);
    assertThat(taken.logIdentity()).isEqualTo(TestLog.IDENTITY);
    try (TestLog restored = TestLog.open(whole)) {
      assertThat(restored.reader().logIdentity()).isEqualTo(NEW_IDENTITY);
      assertThat(restored.core().appliedIndex()).isEqualTo(-1);
      assertThat(restored.reader().version("new")).isZero();
      assertThat(restored.appended(append(event("new", "T", "fresh"))).firstPosition())
          .isEqualTo(position + 1);
    }
    assertThat(StoreAudit.run(whole).problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  @Tag("integration")
  void restoreToPositionEqualsLogThatEndedThereOnRemainingSeeds(long seed) {
    restoreToPositionEqualsLogThatEndedThere(seed);
  }

  /** Writes random appends, and device pushes that include voids. */
  private static long write(long seed, Path store, int entries) {
    RandomCommands commands = new RandomCommands(seed);
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, Long> next = new HashMap<>();
    try (TestLog log = TestLog.founded(store)) {
      for (int i = 0; i < entries; i++) {
        if (i == STOP) {
          log.append(end());
        }
        log.append(TestLog.RECORDED + i, commands.entry(log.reader().head()));
        String buffer = "b" + random.nextInt(1 + i / 20);
        long first = next.getOrDefault(buffer, 1L);
        int voids = i < STOP ? random.nextInt(3) : 0;
        Append run = run(buffer, first, voids, event("device-" + i % 30, "Drawn"));
        log.appended(run);
        next.put(buffer, first + run.getOrigin().getVoidsCount() + 1);
      }
      return entries == STOP ? log.appended(end()).lastPosition() : log.reader().head();
    }
  }

  private static Append end() {
    return append(event("end", "End"));
  }

  private static Append run(String buffer, long first, int voids, NewEvent event) {
    Origin.Builder origin =
        Origin.newBuilder().setClientId("device").setBufferId(buffer).setFirstSequence(first);
    for (int i = 0; i < voids; i++) {
      origin.addVoids(first + i);
    }
    return append(event.toBuilder().setKey("k" + first % 3).build()).toBuilder()
        .setOrigin(origin)
        .build();
  }

  /** Returns all rows, without event contents, which the chain hash covers. */
  private static List<String> contents(Path store) {
    List<String> rows = new ArrayList<>();
    try (StoreContents contents = StoreContents.open(store, rows::add)) {
      contents.forEachEvent(row -> rows.add("event " + row.position()));
      contents.forEachAppend(row -> rows.add(row.toString()));
      contents.forEachSource(row -> rows.add(row.toString()));
      contents.forEachVersion(
          row -> rows.add(row.toString()), (source, gap) -> rows.add(gap.toString()));
      contents.forEachLabel(row -> rows.add(row.toString()));
      contents.forEachPosting(row -> rows.add(row.toString()));
      contents.forEachLatest(row -> rows.add(row.toString()));
      contents.forEachOrigin(row -> rows.add(row.toString()));
      contents.forEachSequence(row -> rows.add(row.toString()));
      rows.add("origins " + contents.originCount());
      rows.add("next " + contents.state().nextSource() + " " + contents.state().nextLabel());
      rows.add("recorded " + contents.state().recordedMicros());
    }
    return rows;
  }

  @Test
  void restoreKeepsVoidsAfterTheLastEvent() {
    try (TestLog log = TestLog.founded(directory)) {
      log.appended(run("b", 1, 0, event("s", "T")));
      log.appended(run("b", 2, 2, event("s", "T")));
    }

    RestoredStore.begin(directory, OPTIONS, RestorePoint.at(1), NEW_IDENTITY);

    try (TestLog log = TestLog.open(directory)) {
      assertThat(log.reader().lastSequence("device", "b")).isEqualTo(3);
      assertThat(log.appended(run("b", 2, 2, event("s", "T"))).originPositions())
          .containsExactly(0L, 0L, 2L);
    }
    assertThat(StoreAudit.run(directory).problems()).isEmpty();
  }

  @Test
  void restoreKeepsAppendIdsOnlyUpToTheRestorePoint() {
    Append kept = withId(new UUID(1, 1), 0, append(event("s", "T"), event("s", "T")));
    Append gone = withId(new UUID(1, 2), 0, append(event("s", "T")));
    AppendOutcome.Appended original;
    try (TestLog log = TestLog.founded(directory)) {
      original = log.appended(kept);
      log.appended(gone);
    }

    RestoredStore.begin(directory, OPTIONS, RestorePoint.at(2), NEW_IDENTITY);

    try (TestLog log = TestLog.open(directory)) {
      AppendOutcome.Appended again = log.appended(kept);
      assertThat(again.replayed()).isTrue();
      assertThat(again.versions()).isEqualTo(original.versions());
      assertThat(again.recordedMicros()).isEqualTo(original.recordedMicros());
      assertThat(log.appended(gone).replayed()).isFalse();
    }
  }

  @Test
  void restoresToATimeAndRejectsInvalidRestorePoints() {
    try (TestLog log = TestLog.founded(directory)) {
      for (int i = 0; i < 4; i++) {
        log.append(TestLog.RECORDED + 10L * i, append(event("s", "T")));
      }
      log.append(
          TestLog.RECORDED + 40,
          withId(new UUID(1, 1), 4, append(event("s", "T"), event("s", "T"), event("s", "T"))));
    }
    assertRejected(RestorePoint.at(8), "position 8 is not in this backup, which ends at 7");
    assertRejected(RestorePoint.at(6), "position 6 is in the middle of an append: use 4 or 7");
    assertRejected(
        RestorePoint.recordedBy(TestLog.RECORDED - 1), "no event of this backup is that old");

    RestorePoint between = RestorePoint.recordedBy(TestLog.RECORDED + 25);
    RestoreResult taken =
        RestoredStore.begin(directory, OPTIONS, between, NEW_IDENTITY).get("default");

    assertThat(taken.position()).isEqualTo(3);
    assertThat(taken.recordedMicros()).isEqualTo(TestLog.RECORDED + 20);
  }

  private void assertRejected(RestorePoint until, String why) {
    assertThatThrownBy(() -> RestoredStore.begin(directory, OPTIONS, until, NEW_IDENTITY))
        .isInstanceOf(RestoreException.class)
        .hasMessage(why);
  }

  @Test
  void restoreRejectsStoreWithoutALog() {
    TestLog.open(directory).close();
    assertThatThrownBy(
            () -> RestoredStore.begin(directory, OPTIONS, RestorePoint.NEWEST, NEW_IDENTITY))
        .isInstanceOf(RestoreException.class)
        .hasMessage("there is no log in this backup");
  }
}
