package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.ReadJournal;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.StreamConverters;
import scala.Option;

/**
 * Reads another plugin's journal as it is stored: without the application's event adapters. Its
 * calls block. Thread-safe.
 */
final class OtherJournal {
  /** An event, with its offset in the query that has returned it. */
  record Entry(PersistentRepr event, Offset offset) {
    String persistenceId() {
      return event.persistenceId();
    }

    long sequenceNr() {
      return event.sequenceNr();
    }
  }

  /** An event as the journal replays it, with its tags if the journal's tables show any. */
  record Stored(PersistentRepr event, Optional<JdbcTables.Tags> tags) {}

  /** What only a recovery tells of an entity. */
  record Recovered(long highestSequenceNr, Optional<SelectedSnapshot> snapshot) {
    long snapshotSequenceNr() {
      return snapshot.map(found -> found.metadata().sequenceNr()).orElse(0L);
    }
  }

  private record WithManifest(Object payload, String manifest) {}

  /** Takes the place of all adapters. Envelopes omit the manifest that an adapter needs later. */
  static final class ManifestKeeper implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.single(new WithManifest(event, manifest));
    }
  }

  private final ActorSystem system;
  private final CopySettings settings;
  private final ReadJournal queries;
  private final JournalReplay replay;
  private final Optional<JdbcTables> tables;
  private final String writerUuid = UUID.randomUUID().toString();

  /** The system must have the configuration that {@link #configure} returns. */
  OtherJournal(ActorSystem system, CopySettings settings) {
    this.system = system;
    this.settings = settings;
    queries = PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, settings.query());
    replay =
        new JournalReplay(
            system,
            Persistence.get(system).journalFor(settings.journal(), ConfigFactory.empty()),
            settings.replayTimeout());
    Config config = system.settings().config();
    tables =
        Optional.of(config.getConfig(settings.journal()))
            .filter(JdbcTables::areKnown)
            .map(journal ->
                new JdbcTables(system, journal, config.getConfig(settings.snapshotStore())));
  }

  /**
   * Turns off event adapters, the replay filter, and whatever would make the system a part of the
   * application.
   */
  static Config configure(Config application, CopySettings settings) {
    String journal = settings.journal();
    return ConfigFactory.parseString(
            """
            %1$s.event-adapters.copy = "%2$s"
            %1$s.event-adapter-bindings."java.lang.Object" = copy
            %1$s.replay-filter.mode = off
            %3$s.snapshot-is-optional = off
            pekko {
              extensions = [], actor.typed.extensions = [], cluster.seed-nodes = []
              remote.artery { canonical { hostname = "127.0.0.1", port = 0 }, bind { hostname = "", port = "" } }
              persistence.journal { plugin = "%1$s", auto-start-journals = [] }
              persistence.snapshot-store { plugin = "%3$s", auto-start-snapshot-stores = [] }
              log-dead-letters = 0
            }
            """
                .formatted(journal, ManifestKeeper.class.getName(), settings.snapshotStore()))
        .withFallback(
            application
                .withoutPath(journal + ".event-adapters")
                .withoutPath(journal + ".event-adapter-bindings"));
  }

  /** All ids, sorted. */
  Set<String> persistenceIds() {
    Set<String> ids = new TreeSet<>(settings.persistenceIds());
    tables.ifPresent(jdbc -> jdbc.forEachPersistenceId(ids::add));
    // A plugin that cannot list them has only the file.
    if (ids.isEmpty() || queries instanceof CurrentPersistenceIdsQuery) {
      try (Stream<String> listed =
          blocking(query(CurrentPersistenceIdsQuery.class).currentPersistenceIds())) {
        listed.forEach(ids::add);
      }
    }
    return ids;
  }

  /** Visits the tags in the journal's tables, if those are known. */
  void forEachTag(Consumer<String> action) {
    tables.ifPresent(jdbc -> jdbc.forEachTag(action));
  }

  /**
   * Queries an entity's events within two sequence numbers, inclusive. The query may end early. The
   * caller closes the stream.
   */
  Stream<Entry> events(String persistenceId, long from, long to) {
    return blocking(
            query(CurrentEventsByPersistenceIdQuery.class)
                .currentEventsByPersistenceId(persistenceId, from, to))
        .map(this::entry);
  }

  boolean hasTags() {
    return queries instanceof CurrentEventsByTagQuery;
  }

  /** A tag's events. The caller closes the stream. */
  Stream<Entry> eventsByTag(String tag) {
    CurrentEventsByTagQuery byTag = query(CurrentEventsByTagQuery.class);
    return ResumedQuery.of(offset -> blocking(byTag.currentEventsByTag(tag, offset)))
        .map(this::entry);
  }

  /** Replays an entity's first event within two sequence numbers, inclusive. */
  Optional<PersistentRepr> firstReplayed(String persistenceId, long from, long to) {
    return replay.batches(persistenceId, from, to).findFirst().map(List::getFirst);
  }

  /** Replays an entity's events up to a sequence number, without the read journal. */
  Stream<Stored> stored(String persistenceId, long to) {
    return replay
        .batches(persistenceId, 1, to)
        .flatMap(events -> {
          Map<Long, JdbcTables.Tags> tags =
              tables
                  .map(jdbc ->
                      jdbc.tags(
                          persistenceId,
                          events.getFirst().sequenceNr(),
                          events.getLast().sequenceNr()))
                  .orElse(Map.of());
          return events.stream()
              .map(event ->
                  new Stored(
                      event.payload() instanceof WithManifest kept
                          ? event.withPayload(kept.payload())
                          : event,
                      Optional.ofNullable(tags.get(event.sequenceNr()))));
        });
  }

  /** Whether the application's recoveries drop the events of a writer that another has followed. */
  boolean discardsFormerWriters() {
    return settings.discardsFormerWriters();
  }

  /** Recovers without replaying any event. */
  Recovered recover(String persistenceId) {
    CompletableFuture<Recovered> result = new CompletableFuture<>();
    system.actorOf(Pekko2.props(Reader.class, () -> new Reader(persistenceId, result)));
    return result.join();
  }

  private <Q> Q query(Class<Q> kind) {
    if (!kind.isInstance(queries)) {
      throw new IllegalArgumentException(
          "the copy needs a "
              + kind.getSimpleName()
              + ", which "
              + settings.query()
              + " does not have");
    }
    return kind.cast(queries);
  }

  private <T> Stream<T> blocking(Source<T, NotUsed> source) {
    return source.runWith(StreamConverters.asJavaStream(), system);
  }

  private Entry entry(EventEnvelope envelope) {
    WithManifest stored =
        envelope.event() instanceof WithManifest kept
            ? kept
            : new WithManifest(envelope.event(), replayedManifest(envelope));
    PersistentRepr event =
        PersistentRepr.apply(
                stored.payload(),
                envelope.sequenceNr(),
                envelope.persistenceId(),
                stored.manifest(),
                false,
                ActorRef.noSender(),
                writerUuid)
            .withTimestamp(envelope.timestamp());
    Option<Object> metadata = envelope.eventMetadata();
    return new Entry(
        metadata.isDefined() ? event.withMetadata(metadata.get()) : event, envelope.offset());
  }

  /** Some plugins' queries apply no event adapters. */
  private String replayedManifest(EventEnvelope envelope) {
    return firstReplayed(envelope.persistenceId(), envelope.sequenceNr(), envelope.sequenceNr())
        .map(PersistentRepr::manifest)
        .orElse("");
  }

  /** Recovers, and stops. */
  private static final class Reader extends AbstractPersistentActor {
    private final String persistenceId;
    private final CompletableFuture<Recovered> result;
    private Optional<SelectedSnapshot> snapshot = Optional.empty();

    Reader(String persistenceId, CompletableFuture<Recovered> result) {
      this.persistenceId = persistenceId;
      this.result = result;
    }

    @Override
    public String persistenceId() {
      return persistenceId;
    }

    @Override
    public Recovery recovery() {
      return Recovery.create(SnapshotSelectionCriteria.latest(), Long.MAX_VALUE, 0);
    }

    @Override
    public Receive createReceiveRecover() {
      return Pekko2.receive(message -> {
        if (message instanceof SnapshotOffer offer) {
          snapshot = Optional.of(new SelectedSnapshot(offer.metadata(), offer.snapshot()));
        } else if (message instanceof RecoveryCompleted) {
          result.complete(new Recovered(lastSequenceNr(), snapshot));
          getContext().stop(getSelf());
        }
      });
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().build();
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
      result.completeExceptionally(cause);
    }

    @Override
    public void aroundPreStart() {
      try {
        super.aroundPreStart();
      } catch (RuntimeException pluginFailed) {
        result.completeExceptionally(pluginFailed);
        throw pluginFailed;
      }
    }
  }
}
