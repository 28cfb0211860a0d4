package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Erasures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Recovery after deletions, trims and erasures. The entity starts with the events 1 to 4. */
@Tag("integration")
class RemovedEventsTest extends OnOneNode {
  private ActorSystem system;
  private Entity entity;

  @BeforeEach
  void persistFourEvents() {
    system = start("");
    entity = new Entity(system, "a");
    entity.persist(1, 2, 3, 4);
  }

  private String recover() {
    return new Entity(system, "a").state();
  }

  private void assertIncomplete(String problem) {
    assertThatThrownBy(this::recover)
        .isInstanceOf(IncompleteHistoryException.class)
        .hasMessageContaining(problem);
  }

  private long trimDeleted(Duration minAge) {
    return TrimDeleted.run(system.settings().config(), "varve.pekko", minAge);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4})
  void operatorsTrimFailsTheRecoveryUntilTheEntityIsErased(int upTo) {
    entity.deleteEvents(1);
    log.rules().trim("a", upTo);

    assertIncomplete("events that it needs have expired");

    erase(log, "a");
    assertThat(recover()).isEmpty();
  }

  @Test
  void snapshotCoversAnOperatorsTrim() {
    entity.snapshot();
    entity.persist(5);
    log.rules().trim("a", 4);

    assertThat(recover()).isEqualTo("12345");
  }

  @Test
  void trimDeletedRemovesOnlyOldDeletions() {
    entity.snapshot();
    entity.deleteEvents(1);
    entity.deleteEvents(3);

    assertThat(trimDeleted(Duration.ofHours(1))).isZero();
    assertThat(trimDeleted(Duration.ZERO)).isEqualTo(3);
    assertThat(trimDeleted(Duration.ZERO)).isZero();

    assertThat(log.source("pekko-deleted/a").expiredUpToVersion()).isEqualTo(1);
    assertThat(recover()).isEqualTo("1234");
    entity.deleteSnapshots(4);
    assertThat(recover()).isEqualTo("4");
  }

  @ParameterizedTest
  @CsvSource({"0, never", "2, never", "2, before", "2, after", "4, never", "4, before", "4, after"})
  void erasedEntityStartsEmptyDespiteItsSnapshot(int deleted, String trim) {
    entity.snapshot();
    entity.deleteEvents(deleted);
    if (trim.equals("before")) {
      trimDeleted(Duration.ZERO);
    }
    erase(log, "a");
    if (trim.equals("after")) {
      trimDeleted(Duration.ZERO);
    }

    assertThatThrownBy(() -> entity.persist(5)).hasMessageContaining("erased");
    Entity next = new Entity(system, "a");
    assertThat(next.persist(6)).isEqualTo("6");
    assertThat(recover()).isEqualTo("6");

    erase(snapshots, "a");
    assertThat(recover()).isEqualTo("6");
    next.snapshot();
    next.deleteEvents(Long.MAX_VALUE);
    assertThat(recover()).isEqualTo("6");

    erase(log, "a");
    assertThat(recover()).isEmpty();
  }

  @Test
  void erasureInSeveralStepsEmptiesTheEntity() {
    entity.persistEach(IntStream.range(0, 5_000).boxed().toList());
    entity.snapshot();
    entity.deleteEvents(4_500);

    erase(log, "a");

    assertThat(recover()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "3, 0", "4, 0", "1, 2", "1, 4", "3, 2"})
  void partialErasureFailsTheRecoveryUntilTheRestIsErased(long position, int deleted) {
    entity.snapshot();
    entity.deleteEvents(deleted);
    log.erasures().erase(new Erasures.Selection.Positions(List.of(position)), "test");

    assertIncomplete("erased");

    erase(log, "a");
    assertThat(recover()).isEmpty();
  }

  @Test
  void anotherStoresSnapshotOfErasedEventsFailsTheRecovery(@TempDir Path directory) {
    system =
        start(
            """
            pekko.persistence.snapshot-store { plugin = pekko.persistence.snapshot-store.local, local.dir = "%s" }
            """
                .formatted(directory));
    new Entity(system, "a").snapshot();

    erase(log, "a");

    assertIncomplete("erased");
  }

  @Test
  void snapshotStaysOutdatedOnceTheErasuresNoticeIsTrimmed() {
    entity.snapshot();
    erase(log, "a");
    new Entity(system, "a").deleteEvents(Long.MAX_VALUE);
    trimDeleted(Duration.ZERO);

    assertThat(recover()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedEventsReplaceALostSnapshotAndOnlyAnotherTrimRemovesThem(boolean erased) {
    entity.snapshot();
    entity.persist(5);
    entity.snapshot();
    entity.deleteEvents(4);
    entity.deleteSnapshots(4);
    if (erased) {
      erase(snapshots, "a");
    } else {
      snapshots.rules().trim("a", 2);
    }
    assertThat(recover()).isEqualTo("12345");

    trimDeleted(Duration.ZERO);
    assertThat(recover()).isEqualTo("12345");

    log.rules().trim("a", 4);
    assertIncomplete("events that it needs have expired");

    entity.deleteEvents(Long.MAX_VALUE);
    entity.deleteSnapshots(Long.MAX_VALUE);
    assertThat(recover()).isEmpty();
  }

  @Test
  void deletedEventsAfterTheSnapshotAreSkipped() {
    entity.snapshot();
    entity.persist(5, 6);

    entity.deleteEvents(5);

    assertThat(recover()).isEqualTo("12346");
    snapshots.rules().trim("a", 1);
    assertThat(recover()).isEqualTo("12346");
  }

  @Test
  void eventsThatAMissedSnapshotReplacedAreReplayed() {
    entity.snapshot();
    entity.persist(5, 6);
    entity.snapshot();
    entity.deleteEvents(6);

    // As if another instance had saved it during the recovery.
    snapshots.erasures().erase(new Erasures.Selection.Positions(List.of(2L)), "test");

    assertThat(recover()).isEqualTo("123456");
  }

  @Test
  void cleanupAfterAFailedSaveKeepsWhatALostSnapshotReplaced() {
    entity.snapshot();
    entity.deleteEvents(4);
    snapshots.rules().trim("a", 1);

    entity.deleteSnapshots(4, 4);

    assertThat(recover()).isEqualTo("1234");
  }

  @Test
  void trimDeletedRemovesDeletedSnapshotsUpToTheOldestKeptOne() {
    for (int event = 5; event <= 8; event++) {
      entity.persist(event);
      entity.snapshot();
    }
    entity.deleteSnapshots(5, 5);
    entity.deleteSnapshots(7, 7);

    trimDeleted(Duration.ofHours(1));
    assertThat(snapshots.source("a").expiredUpToVersion()).isZero();
    trimDeleted(Duration.ZERO);
    assertThat(snapshots.source("a").expiredUpToVersion()).isEqualTo(1);
    entity.deleteSnapshots(7);
    trimDeleted(Duration.ZERO);
    assertThat(snapshots.source("a").expiredUpToVersion()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void erasedEntityDeletesItsNewEventsForGood(boolean snapshotsToo) {
    entity.snapshot();
    erase(log, "a");
    if (snapshotsToo) {
      erase(snapshots, "a");
    }
    Entity next = new Entity(system, "a");
    next.persist(5);

    next.deleteEvents(Long.MAX_VALUE);

    assertThat(recover()).isEmpty();
    trimDeleted(Duration.ZERO);
    erase(snapshots, "a");
    assertThat(recover()).isEmpty();
  }

  @Test
  void eventsThatNoSnapshotReplacedStayDeleted() {
    entity.deleteEvents(1);
    new Entity(system, "a").snapshot();
    entity.deleteEvents(3);

    erase(snapshots, "a");

    assertThat(recover()).isEqualTo("234");
  }

  @Test
  void eventsAndSnapshotsThatAreDeletedAtOnceStayDeleted() {
    for (int i = 0; i < 20; i++) {
      Entity wiped = new Entity(system, "wiped-" + i);
      wiped.persist(1, 2);
      wiped.snapshot();
      wiped.persist(3);

      wiped.deleteAll();

      assertThat(new Entity(system, "wiped-" + i).state()).isEmpty();
    }
    assertThat(trimDeleted(Duration.ZERO)).isEqualTo(60);
    assertThat(new Entity(system, "wiped-0").state()).isEmpty();
  }

  @Test
  void negativeAgeIsRefused() {
    assertThatThrownBy(() -> trimDeleted(Duration.ofDays(-7)))
        .hasMessageContaining("must not be negative");
  }

  @Test
  void deletionNeedsNoLogOfSnapshots() {
    log.logs().drop(snapshots.logName());
    system = start("pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store");

    new Entity(system, "a").deleteEvents(3);

    assertThat(recover()).isEqualTo("4");
  }

  @Test
  void trimDeletedKeepsEventsWhoseLogOfSnapshotsWasDropped() {
    entity.snapshot();
    entity.deleteEvents(4);
    log.logs().drop(snapshots.logName());

    assertThat(trimDeleted(Duration.ZERO)).isZero();

    system = start("pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store");
    assertThat(recover()).isEqualTo("1234");
  }

  @Test
  void deletionContinuesAfterItsRecordsHaveExpired() {
    entity.deleteEvents(1);
    entity.deleteEvents(2);
    log.rules().trim("pekko-deleted/a", 2);
    assertThat(recover()).isEqualTo("1234");

    entity.deleteEvents(3);

    assertThat(recover()).isEqualTo("4");
  }
}
