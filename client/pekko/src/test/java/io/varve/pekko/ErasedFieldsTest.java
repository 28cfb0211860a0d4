package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.FieldErasureNotice;
import io.varve.client.VarveClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/** Recovery and queries after a field erasure. The entity starts with two payments. */
@Tag("integration")
class ErasedFieldsTest extends OnOneNode {
  private static final String ERASED = "1null 2null ";

  record Paid(int cents, @Nullable String payee) implements Account.Json {
    @Override
    public String toString() {
      return cents + String.valueOf(payee) + " ";
    }
  }

  private ActorSystem system;
  private Entity entity;

  @BeforeEach
  void payTwice() {
    system = start("");
    entity = new Entity(system, "a");
    entity.persist(new Paid(1, "Ada"), new Paid(2, "Ada"));
  }

  private static void erasePayees(VarveClient in) {
    in.erasures()
        .eraseFields(new Erasures.Selection.Source("a"), ErasedFields.data("/payee"), "test");
  }

  private String recover() {
    return new Entity(system, "a").state();
  }

  private long trimDeleted() {
    return TrimDeleted.run(system.settings().config(), "varve.pekko", Duration.ZERO);
  }

  private void assertRefused(String... texts) {
    assertThatThrownBy(this::recover)
        .isInstanceOf(IncompleteHistoryException.class)
        .hasMessageContainingAll(texts);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void entityReplaysInsteadOfItsSnapshotAndContinuesAfterTheNotice(int deleted) {
    entity.snapshot();
    entity.deleteEvents(deleted);

    erasePayees(log);

    assertThat(trimDeleted()).isZero();
    assertThatThrownBy(() -> entity.persist(new Paid(9, "Bob"))).hasMessageContaining("erased");
    Entity next = new Entity(system, "a");
    assertThat(next.state()).isEqualTo(ERASED);
    assertThat(next.lastSequenceNr()).isEqualTo(3);

    erase(snapshots, "a");
    assertThat(recover()).isEqualTo(ERASED);
    next.snapshot();
    next.deleteEvents(3);
    assertThat(trimDeleted()).isEqualTo(3);
    next.persist(new Paid(4, "Bob"));
    assertThat(recover()).isEqualTo(ERASED + "4Bob ");
  }

  @Test
  void deletionWithoutANewSnapshotKeepsWhatTheOldOneReplaced() {
    entity.snapshot();
    entity.deleteEvents(2);
    erasePayees(log);
    Entity next = new Entity(system, "a");
    next.persist(new Paid(4, "Bob"));

    next.deleteEvents(4);

    assertThat(trimDeleted()).isZero();
    assertThat(recover()).isEqualTo(ERASED);
  }

  @Test
  void snapshotOfTrimmedEventsIsRefused() {
    entity.snapshot();
    entity.deleteEvents(1);
    trimDeleted();

    erasePayees(log);

    assertRefused("predates an erasure of fields", "have expired");
    erase(snapshots, "a");
    assertRefused("have expired");
    erase(log, "a");
    assertThat(recover()).isEmpty();
  }

  @Test
  void snapshotLosesItsOwnFieldsIfAllEventsWereTrimmed() {
    Store store = Clients.store(system, "varve.pekko.journal");
    var metadata = new SnapshotMetadata("a", 2, 1, Option.empty());
    Entity.await(store.saveSnapshot(metadata, new Paid(3, "Ada")));
    entity.deleteEvents(2);
    trimDeleted();

    erasePayees(snapshots);

    assertThat(recover()).isEqualTo("3null ");
  }

  @Test
  void snapshotOfEventsThatWereDeletedBeforeItIsRefused() {
    entity.deleteEvents(1);
    entity.snapshot();

    erasePayees(log);

    assertRefused("events up to 1", "erase its source in the snapshots' log");
    erase(snapshots, "a");
    assertThat(recover()).isEqualTo("2null ");
  }

  @Test
  void anotherStoresSnapshotIsRefused(@TempDir Path directory) {
    system =
        start(
            """
            pekko.persistence.snapshot-store { plugin = pekko.persistence.snapshot-store.local, local.dir = "%s" }
            """
                .formatted(directory));
    new Entity(system, "a").snapshot();

    erasePayees(log);

    assertRefused("predates an erasure of fields", "another snapshot store");
  }

  @Test
  void queriesDeliverTheNoticeOnlyByItsOwnSetting() {
    erasePayees(log);

    assertThat(query("erasure-notices")).containsExactly(new Paid(1, null), new Paid(2, null));
    assertThat(query("field-erasure-notices"))
        .last()
        .isInstanceOfSatisfying(
            FieldErasureNotice.class,
            notice -> assertThat(notice.versions()).containsExactly(1L, 2L));
  }

  private List<Object> query(String setting) {
    ActorSystem reader = start("varve.pekko.query." + setting + " = on");
    return Entity.await(
        PersistenceQuery.get(reader)
            .getReadJournalFor(VarveReadJournal.class, VarveReadJournal.IDENTIFIER)
            .currentEventsByPersistenceId("a", 0, Long.MAX_VALUE)
            .map(EventEnvelope::event)
            .runWith(Sink.seq(), reader)
            .toCompletableFuture());
  }
}
