package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ErasureNotice;
import io.varve.client.EventsGoneException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

@Tag("integration")
class QueriesTest extends OnOneNode {
  private static final long END = Long.MAX_VALUE;
  private static final Offset START = Offset.noOffset();

  private ActorSystem system;
  private VarveReadJournal journal;

  /** Turns a text into an event per word. */
  public static final class Splitter implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.create((Object[]) event.toString().split(" ", -1));
    }
  }

  private void open(String config) {
    system = start(config);
    journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(VarveReadJournal.class, VarveReadJournal.IDENTIFIER);
  }

  private static Tagged tagged(Object event) {
    return new Tagged(event, Set.of("t"));
  }

  private <T> CompletableFuture<List<T>> run(Source<T, ?> source) {
    return source.runWith(Sink.seq(), system).toCompletableFuture();
  }

  private <T> List<T> all(Source<T, ?> source) {
    return Entity.await(run(source));
  }

  private List<Object> events(Source<EventEnvelope, ?> source) {
    return all(source.map(EventEnvelope::event));
  }

  private static <T> T await(CompletionStage<T> result) {
    return Entity.await(result.toCompletableFuture());
  }

  @Test
  void byPersistenceIdOmitsDeletedAndRejectedEvents() {
    open("");
    Entity entity = new Entity(system, "a");
    entity.persist(1, 2, 3);
    entity.persistRejected(new Object());
    entity.persist(5, 6);
    entity.deleteEvents(1);

    assertThat(events(journal.currentEventsByPersistenceId("a", 0, END)))
        .containsExactly(2, 3, 5, 6);
    assertThat(events(journal.currentEventsByPersistenceId("a", 3, 4))).containsExactly(3);
    assertThat(events(journal.currentEventsByPersistenceId("a", 9, END))).isEmpty();
    assertThat(events(journal.eventsByPersistenceId("a", 0, 0))).isEmpty();
    assertThat(events(journal.eventsByPersistenceId("a", 0, 5))).containsExactly(2, 3, 5);
    assertThat(all(journal.currentPersistenceIds())).containsExactly("a");
  }

  @Test
  void liveQueriesDeliverLaterEvents() {
    open("");
    Entity entity = new Entity(system, "A|1");
    entity.persist(tagged(1));
    var byId = run(journal.eventsByPersistenceId("A|1", 3, 4).map(EventEnvelope::event));
    var byTag = run(journal.eventsByTag("t", START).map(EventEnvelope::event).take(3));
    var bySlices = run(journal.eventsBySlices("A", 0, 1023, START).map(e -> e.getEvent()).take(4));
    // The queries have started once a later one has ended.
    events(journal.eventsByTag("t", START).take(1));

    entity.persist(2, tagged(3));
    entity.persist(tagged(4));

    assertThat(Entity.await(byId)).containsExactly(3, 4);
    assertThat(Entity.await(byTag)).containsExactly(1, 3, 4);
    assertThat(Entity.await(bySlices)).containsExactly(1, 2, 3, 4);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 64})
  void sliceRangesDivideAnEntityTypesEvents(int ranges) {
    open("");
    List<String> ids = IntStream.range(0, 300).mapToObj(i -> "A|" + i * 37).toList();
    ids.stream().map(id -> new Entity(system, id).persistAsync(id)).toList().forEach(Entity::await);
    new Entity(system, "AB|1").persist("other type");

    for (var range : journal.sliceRanges(ranges)) {
      var envelopes = all(journal.currentEventsBySlices("A", range.first(), range.second(), START));

      assertThat(envelopes)
          .allMatch(e ->
              e.entityType().equals("A")
                  && e.slice() == journal.sliceForPersistenceId(e.persistenceId()))
          .map(e -> (String) e.getEvent())
          .containsExactlyInAnyOrderElementsOf(
              ids.stream()
                  .filter(id -> journal.sliceForPersistenceId(id) >= range.first())
                  .filter(id -> journal.sliceForPersistenceId(id) <= range.second())
                  .toList());
    }
  }

  @Test
  void everyStoredOffsetResumesAtTheNextEnvelope() {
    open(
        """
        varve.pekko.journal {
          event-adapters.splitter = "io.varve.pekko.QueriesTest$Splitter"
          event-adapter-bindings."java.lang.String" = splitter
        }
        """);
    new Entity(system, "a").persist(tagged("a b c"), "untagged", tagged("d"), tagged("e f"));
    List<Object> words = List.of("a", "b", "c", "d", "e", "f");
    List<EventEnvelope> envelopes = all(journal.currentEventsByTag("t", START));
    Serialization serialization = SerializationExtension.get(system);

    assertThat(envelopes).map(EventEnvelope::event).isEqualTo(words);
    for (int i = 0; i < words.size(); i++) {
      byte[] stored = serialization.serialize(envelopes.get(i).offset()).get();
      Offset offset = (Offset) serialization.deserialize(stored, 86, "V").get();
      List<Object> rest = words.subList(i + 1, words.size());
      assertThat(events(journal.currentEventsByTag("t", offset))).isEqualTo(rest);
      assertThat(events(journal.eventsByTag("t", offset).take(rest.size()))).isEqualTo(rest);
    }
  }

  @Test
  void badArgumentsAreRefused() {
    open("");
    UUID identity = log.head().logIdentity();

    assertThatThrownBy(() -> all(journal.eventsByTag("t", Offset.sequence(7))))
        .hasMessageContaining("not from Varve");
    assertThatThrownBy(() -> all(journal.eventsByTag("t", new VarveOffset(identity, 7))))
        .hasMessageContaining("ends at position 0");
    assertThatThrownBy(() -> journal.eventsBySlices("", 0, 1, START))
        .hasMessageContaining("entity type");
    assertThatThrownBy(() -> journal.eventsBySlices("A", 0, 1024, START))
        .hasMessageContaining("0 to 1023");
  }

  @Test
  void misspeltSettingIsRefused() {
    assertThatThrownBy(() -> open("varve.pekko.query.skip-gap = on"))
        .hasStackTraceContaining("query.skip-gap': unknown setting");
  }

  @Test
  void deletedEventsReachProjectionsUntilTheyAreTrimmed() {
    open("");
    Entity entity = new Entity(system, "A|1");
    entity.persist(tagged(1), tagged(2), tagged(3));
    entity.deleteEvents(2);
    assertThat(events(journal.currentEventsByTag("t", START))).containsExactly(1, 2, 3);

    TrimDeleted.run(system.settings().config(), "varve.pekko", Duration.ZERO);

    assertThat(events(journal.currentEventsByPersistenceId("A|1", 0, END))).containsExactly(3);
    assertThatThrownBy(() -> all(journal.eventsByTag("t", START)))
        .isInstanceOf(EventsGoneException.class)
        .hasMessageContaining("varve.pekko.query.skip-gaps");
    assertThatThrownBy(() -> all(journal.currentEventsBySlices("A", 0, 1023, START)))
        .isInstanceOf(EventsGoneException.class);

    open("varve.pekko.query.skip-gaps = on");
    assertThat(events(journal.eventsByTag("t", START).take(1))).containsExactly(3);
    log.rules().trim("A|1", 3);
    assertThatThrownBy(() -> all(journal.eventsByPersistenceId("A|1", 0, END)))
        .hasMessageContaining("Pekko has not deleted them");
  }

  @Test
  void erasuresAreDeliveredOnRequest() {
    open("");
    new Entity(system, "A|1").persist(tagged("secret"));
    new Entity(system, "B|1").persist("of another type");
    erase(log, "B|1");
    erase(log, "A|1");
    new Entity(system, "A|1").persist(tagged("later"));
    assertThat(events(journal.currentEventsByTag("t", START))).containsExactly("later");
    assertThat(events(journal.currentEventsByPersistenceId("A|1", 0, END)))
        .containsExactly("later");

    open("varve.pekko.query.erasure-notices = on");

    assertThat(all(journal.eventsBySlices("A", 0, 1023, START).take(2)))
        .map(e -> e.getEvent() instanceof ErasureNotice notice ? notice.source() : e.getEvent())
        .containsExactly("A|1", "later");
    assertThat(events(journal.currentEventsByTag("t", START)))
        .map(event -> event instanceof ErasureNotice notice ? notice.source() : event)
        .containsExactly("B|1", "A|1", "later");
  }

  @Test
  void scalaJournalAnswersEveryQuery() {
    open("");
    new Entity(system, "A|1").persist(tagged(1), 2);
    VarveScalaReadJournal scala =
        PersistenceQuery.get(system).readJournalFor(VarveReadJournal.IDENTIFIER);

    assertThat(events(scala.currentEventsByPersistenceId("A|1", 2, END).asJava()))
        .containsExactly(2);
    assertThat(events(scala.eventsByPersistenceId("A|1", 0, 1).asJava())).containsExactly(1);
    assertThat(events(scala.currentEventsByTag("t", START).asJava())).containsExactly(1);
    assertThat(events(scala.eventsByTag("t", START).asJava().take(1))).containsExactly(1);
    assertThat(all(scala.currentEventsBySlices("A", 0, 1023, START).asJava())).hasSize(2);
    assertThat(all(scala.eventsBySlices("A", 0, 1023, START).asJava().take(2))).hasSize(2);
    assertThat(all(scala.currentPersistenceIds().asJava())).containsExactly("A|1");
    assertThat(scala.sliceRanges(4).apply(1).start()).isEqualTo(256);
    assertThat(scala.sliceForPersistenceId("A|1")).isEqualTo(journal.sliceForPersistenceId("A|1"));

    var second = result(scala.loadEnvelope("A|1", 2));
    assertThat(second.getEvent()).isEqualTo(2);
    assertThat(result(scala.timestampOf("A|1", 2)).get())
        .isEqualTo(Instant.ofEpochMilli(second.timestamp()));
    assertThat(result(scala.timestampOf("A|1", 3)).isEmpty()).isTrue();
    assertThatThrownBy(() -> result(scala.loadEnvelope("A|1", 3)))
        .isInstanceOf(NoSuchElementException.class);
  }

  private static <T> T result(Future<T> future) {
    return await(FutureConverters.asJava(future));
  }
}
