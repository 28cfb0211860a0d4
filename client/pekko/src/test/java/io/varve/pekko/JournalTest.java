package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.testing.Eventually;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.journal.EventAdapter;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.Tagged;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@Tag("integration")
class JournalTest extends OnOneNode {
  enum Mood implements Account.Json {
    GOOD
  }

  record Note(String text) implements Account.Json {}

  /** Throws for negative numbers. */
  public static final class PickyAdapter implements EventAdapter {
    @Override
    public String manifest(Object event) {
      return "number";
    }

    @Override
    public Object toJournal(Object event) {
      if ((Integer) event < 0) {
        throw new IllegalArgumentException("negative");
      }
      return event;
    }

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.single(manifest + event);
    }
  }

  @Test
  void secondWriterOfAnEntityFails() {
    ActorSystem system = start("");
    Entity first = new Entity(system, "a");
    Entity second = new Entity(system, "a");
    assertThat(second.state()).isEmpty();

    first.persist("1");

    assertThatThrownBy(() -> second.persist("2")).hasMessageContaining("another instance");
    assertThat(new Entity(system, "a").state()).isEqualTo("1");
  }

  @Test
  void conflictsDoNotStopOtherEntities() {
    ActorSystem system = start("");
    List<Entity> writers = IntStream.range(0, 30).mapToObj(i -> new Entity(system, "a")).toList();
    writers.forEach(Entity::state);
    new Entity(system, "a").persist("1");

    writers.forEach(late ->
        assertThatThrownBy(() -> late.persist("2")).hasMessageContaining("another instance"));

    assertThat(new Entity(system, "b").persist("1")).isEqualTo("1");
  }

  @Test
  void entityContinuesAfterRejectedEvents() {
    ActorSystem system =
        start(
            """
            varve.pekko.journal {
              event-adapters.picky = "io.varve.pekko.JournalTest$PickyAdapter"
              event-adapter-bindings."java.lang.Integer" = picky
            }
            """);
    Entity entity = new Entity(system, "a");

    entity.persistRejected("lost", new Object());
    entity.persist("a");
    entity.persistRejected(-1);
    entity.persist(1);

    assertThat(new Entity(system, "a").persist("b")).isEqualTo("anumber1b");
    assertThat(log.version("a")).isEqualTo(6);
  }

  record PekkoEventRejected(int number) implements Account.Json {}

  @Test
  void eventWithThePlaceholdersNameIsRecovered() {
    ActorSystem system = start("");

    String state = new Entity(system, "a").persist(new PekkoEventRejected(7));

    assertThat(new Entity(system, "a").state()).contains("7").isEqualTo(state);
  }

  @Test
  void batchLargerThanAnAppendIsStoredInOrder() {
    ActorSystem system = start("");
    List<String> small = IntStream.range(0, 5_000).mapToObj(Integer::toString).toList();
    List<String> large = Collections.nCopies(12, "x".repeat(600_000));
    Entity entity = new Entity(system, "a");

    entity.persistEach(small);
    entity.persistEach(large);

    assertThat(new Entity(system, "a").state().hashCode())
        .isEqualTo((String.join("", small) + String.join("", large)).hashCode());
  }

  @Test
  void recoveryWaitsForTheWriteOfThePreviousIncarnation() {
    ActorSystem system = start("");
    // Each of these takes an append of its own.
    List<String> batch = Collections.nCopies(30, "x".repeat(600_000));
    CompletableFuture<String> written =
        CompletableFuture.supplyAsync(() -> new Entity(system, "a").persistEach(batch));
    Eventually.holds(() -> log.version("a") > 0);

    String recovered = new Entity(system, "a").state();

    assertThat(recovered.length()).isEqualTo(Entity.await(written).length());
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "lz4"})
  void jsonEventsAreReadableAndIndexable(String compression) {
    ActorSystem system =
        start("pekko.serialization.jackson.jackson-json.compression.algorithm = " + compression);
    String large = "x".repeat(100_000);
    String tooLargeUncompressed = "x".repeat(2_000_000);

    new Entity(system, "Diary|7")
        .persist(
            new Tagged(new Note("hello"), Set.of("mood:good")),
            new Note(large),
            new Note(tooLargeUncompressed));

    List<Event> events =
        log.readAsync(ReadOptions.builder().filter(Filter.sourceType("Diary")).limit(9).build())
            .join();
    assertThat(events).extracting(Event::type).containsOnly("Note");
    assertThat(events)
        .extracting(Event::contentType)
        .containsExactly("application/json", "application/json", "application/octet-stream");
    assertThat(events.get(0).tags()).containsExactly("mood:good");
    assertThat(events.get(1).data().toUtf8()).isEqualTo("{\"text\":\"" + large + "\"}");
    assertThat(new Entity(system, "Diary|7").state()).contains(large, tooLargeUncompressed);

    String name = log.logName();
    node.cli().run("index", "create", "text", "--data", "/text", "--wait", "--log", name);
    JsonNode found =
        node.cli().run("read", "--where", "text=hello", "--log", name, "--json").json().get(0);
    assertThat(found.at("/data/text").asString()).isEqualTo("hello");
  }

  @Test
  void jsonScalarIsReadable() {
    new Entity(start(""), "a").persist(Mood.GOOD);

    assertThat(new Scans(Runnable::run).newest(log, "a").join().orElseThrow().contentType())
        .isEqualTo("application/json");
  }

  @Test
  void foreignEventFailsTheRecovery() {
    log.append(NewEvent.builder("a", "Other").data("{}").build());

    assertThatThrownBy(new Entity(start(""), "a")::state)
        .hasMessageContaining("version 1 of 'a' was not written by Pekko");
  }

  @Test
  void badPersistenceIdsAreRefused() {
    ActorSystem system = start("");

    for (String id : List.of("pekko-deleted/a", "a".repeat(499))) {
      assertThatThrownBy(new Entity(system, id)::state)
          .hasMessageContaining("a persistence id must");
    }
    assertThatThrownBy(new Entity(system, "a" + (char) 0xd800)::state)
        .hasMessageContaining("unpaired surrogate");
  }

  @ParameterizedTest
  @ValueSource(strings = {"varve.pekko", "tenant"})
  void entityUsesTheLogOfItsOwnConfiguration(String block) {
    ActorSystem system = start("varve.pekko.journal.log = absent");
    Config plugins = ConfigFactory.load(config("")).getConfig("varve.pekko").atPath(block);
    Entity entity = new Entity(system, "a", block, plugins);

    entity.persist("1");
    entity.snapshot();

    assertThat(log.version("a")).isOne();
    assertThat(snapshots.version("a")).isOne();
  }

  @Test
  void thousandEntitiesDeleteAtOnce() {
    ActorSystem system = start("");
    List<Entity> entities =
        IntStream.range(0, 1_000).mapToObj(i -> new Entity(system, "e" + i)).toList();
    entities.stream().map(entity -> entity.persistAsync("1", "2")).toList().forEach(Entity::await);

    entities.stream().map(entity -> entity.deleteEventsAsync(1)).toList().forEach(Entity::await);

    assertThat(new Entity(system, "e999").state()).isEqualTo("2");
  }

  @Test
  void largeRecoveriesSucceedBesideTheMostLiveQueries() {
    ActorSystem system = start("");
    String state =
        new Entity(system, "large").persist(Collections.nCopies(60, "x".repeat(20_000)).toArray());
    new Entity(system, "a").persist(1);
    for (int i = 0; i < 256; i++) {
      CompletableFuture<Object> open = new CompletableFuture<>();
      JournalFixture.queries(system)
          .eventsByPersistenceId("a", 1, Long.MAX_VALUE)
          .runForeach(open::complete, system);
      Entity.await(open);
    }

    assertThat(new Entity(system, "large").state()).hasSameSizeAs(state);
  }

  @Test
  void concurrentDeletionsKeepTheHighestLimit() {
    ActorSystem system = start("");
    Entity entity = new Entity(system, "a");
    entity.persist(1, 2, 3, 4, 5, 6, 7, 8, 9);

    IntStream.of(3, 8, 1, 7, 2, 6)
        .mapToObj(entity::deleteEventsAsync)
        .toList()
        .forEach(Entity::await);
    assertThat(new Entity(system, "a").state()).isEqualTo("9");

    entity.deleteEvents(Long.MAX_VALUE);
    entity.persist("later");
    assertThat(new Entity(system, "a").state()).isEqualTo("later");
  }

  @Test
  void largeSnapshotIsStoredInChunksAndDeletedWhole() {
    ActorSystem system = start("");
    Entity entity = new Entity(system, "a");
    String state =
        entity.persistEach(IntStream.range(0, 9).mapToObj(i -> ("" + i).repeat(700_000)).toList());
    entity.snapshot();
    entity.snapshot();
    entity.deleteEvents(9);

    assertThat(new Entity(system, "a").state().hashCode()).isEqualTo(state.hashCode());

    entity.deleteSnapshots(9);
    try (var keys = snapshots.readLatest("a")) {
      assertThat(keys.stream()).isNotEmpty().noneMatch(Snapshots::hasState);
    }
  }

  @Test
  void snapshotAheadOfTheJournalFailsTheRecovery() {
    Clients.store(start(""), "varve.pekko.journal")
        .saveSnapshot(SnapshotMetadata.apply("a", 2, 0), "12")
        .join();

    assertThatThrownBy(new Entity(start(""), "a")::state)
        .hasMessageContaining("snapshot at sequence number 2, but only 0 events");
  }
}
