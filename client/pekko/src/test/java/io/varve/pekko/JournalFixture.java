package io.varve.pekko;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;

/**
 * Leaves entities in every state of deletion, each named after its state, for {@link
 * ReleasedJournalTest}. {@code tests/released/store-integrations} runs it with the plugin of a
 * release.
 */
public final class JournalFixture {
  static final String LOG = "pekko";

  /** A snapshot of two of these has chunks. */
  static final String LARGE = "x".repeat(600_000);

  record Paid(int cents, @Nullable String payee) implements Account.Json {}

  private final ActorSystem system;

  private JournalFixture(ActorSystem system) {
    this.system = system;
  }

  /** Takes the node's address, and the file for a query's offset. */
  public static void main(String[] arguments) throws IOException {
    ActorSystem system = new Systems().start(Systems.config(arguments[0], LOG, ""));
    try (VarveClient client = VarveClient.builder().target(arguments[0]).build()) {
      JournalFixture fixture = new JournalFixture(system);
      fixture.writeDeletions("Trimmed");
      fixture.writeLargeSnapshot();
      TrimDeleted.run(system.settings().config(), "varve.pekko", Duration.ZERO);

      fixture.writeDeletions("Kept");
      fixture.withSnapshot("Kept|snapshot-lost").deleteEvents(2);
      client.log(LOG + "-snapshots").rules().trim("Kept|snapshot-lost", 1);

      fixture.writeErasedFields(client.log(LOG));

      Files.write(Path.of(arguments[1]), fixture.writeTaggedEvents());
    } finally {
      Systems.stop(system);
    }
  }

  static VarveReadJournal queries(ActorSystem system) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(VarveReadJournal.class, VarveReadJournal.IDENTIFIER);
  }

  /** Persists 1 to 3, with a snapshot after 2. */
  private Entity withSnapshot(String id) {
    Entity entity = new Entity(system, id);
    entity.persist(tagged(1, id), tagged(2, id));
    entity.snapshot();
    entity.persist(tagged(3, id));
    return entity;
  }

  /** The tag is {@code TYPE:all}, because a trim leaves a gap for all tags with one name. */
  private static Tagged tagged(Object event, String id) {
    return new Tagged(event, Set.of(id.substring(0, id.indexOf('|')) + ":all"));
  }

  private void writeDeletions(String type) {
    // As Pekko's retention does: a newer snapshot replaces older events and an older snapshot.
    String id = type + "|retention";
    Entity retained = withSnapshot(id);
    retained.deleteEvents(1);
    retained.snapshot();
    retained.persist(tagged(4, id));
    retained.deleteEvents(3);
    retained.deleteSnapshots(2);

    Entity plain = new Entity(system, type + "|no-snapshot");
    plain.persist(1, 2, 3);
    plain.deleteEvents(2);

    Entity bare = withSnapshot(type + "|snapshot-deleted");
    bare.deleteEvents(2);
    bare.deleteSnapshots(2);

    withSnapshot(type + "|only-snapshot-deleted").deleteSnapshots(2);
    withSnapshot(type + "|all-deleted").deleteAll();
  }

  private void writeLargeSnapshot() {
    Entity entity = new Entity(system, "Trimmed|large-snapshot");
    entity.persist(LARGE, LARGE);
    entity.snapshot();
    entity.deleteEvents(2);
  }

  /** The snapshot has the payee, so the entity needs its deleted events again. */
  private void writeErasedFields(VarveClient log) {
    String id = "Erased|fields";
    Entity entity = new Entity(system, id);
    entity.persist(new Paid(1, "Ada"), new Paid(2, "Ada"));
    entity.snapshot();
    entity.deleteEvents(1);
    log.erasures()
        .eraseFields(new Erasures.Selection.Source(id), ErasedFields.data("/payee"), "request");
  }

  /** Returns the serialized offset of the first event. */
  private byte[] writeTaggedEvents() {
    String id = "Whole|last-rejected";
    Entity entity = new Entity(system, id);
    entity.persist(tagged(1, id), 2, tagged(new Account.Deposited(3), id));
    entity.persistRejected(new Object());
    // An entity takes its next command only after the journal's response.
    entity.state();

    Offset first =
        Entity.await(
                queries(system)
                    .currentEventsByTag("Whole:all", Offset.noOffset())
                    .runWith(Sink.head(), system)
                    .toCompletableFuture())
            .offset();
    return SerializationExtension.get(system).serialize(first).get();
  }
}
