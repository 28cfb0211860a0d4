package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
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
 * Reads another plugin's journal through Pekko's interfaces, as it is stored: without the
 * application's event adapters. Its calls block. Thread-safe.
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

  /**
   * What only a recovery tells of an entity.
   *
   * @param newestReplayed the sequence number of the last event that it replayed; 0 = none
   */
  record Recovered(
      long highestSequenceNr, Optional<SelectedSnapshot> snapshot, long newestReplayed) {}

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
  private final String writerUuid = UUID.randomUUID().toString();

  /** The system must have the configuration that {@link #configure} returns. */
  OtherJournal(ActorSystem system, CopySettings settings) {
    this.system = system;
    this.settings = settings;
    queries = PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, settings.query());
  }

  /** Turns off event adapters, and whatever would make the system a part of the application. */
  static Config configure(Config application, CopySettings settings) {
    String journal = settings.journal();
    return ConfigFactory.parseString(
            """
            %1$s.event-adapters.copy = "%2$s"
            %1$s.event-adapter-bindings."java.lang.Object" = copy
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
    // A plugin that cannot list them has only the file.
    if (ids.isEmpty() || queries instanceof CurrentPersistenceIdsQuery) {
      try (Stream<String> listed =
          blocking(query(CurrentPersistenceIdsQuery.class).currentPersistenceIds())) {
        listed.forEach(ids::add);
      }
    }
    return ids;
  }

  /** An entity's events within two sequence numbers, inclusive. The caller closes the stream. */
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
    return blocking(query(CurrentEventsByTagQuery.class).currentEventsByTag(tag, Offset.noOffset()))
        .map(this::entry);
  }

  /** Recovers without replaying any event. */
  Recovered recover(String persistenceId) {
    return recover(
        persistenceId, Recovery.create(SnapshotSelectionCriteria.latest(), Long.MAX_VALUE, 0));
  }

  /** The sequence number of the newest event that the journal itself returns; 0 = none. */
  long newestReplayed(String persistenceId) {
    return recover(persistenceId, Recovery.create(SnapshotSelectionCriteria.none()))
        .newestReplayed();
  }

  private Recovered recover(String persistenceId, Recovery recovery) {
    CompletableFuture<Recovered> result = new CompletableFuture<>();
    system.actorOf(Props.create(Reader.class, () -> new Reader(persistenceId, recovery, result)));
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
            : new WithManifest(envelope.event(), "");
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

  /** Recovers, and stops. */
  private static final class Reader extends AbstractPersistentActor {
    private final String persistenceId;
    private final Recovery recovery;
    private final CompletableFuture<Recovered> result;
    private Optional<SelectedSnapshot> snapshot = Optional.empty();
    private long newestReplayed;

    Reader(String persistenceId, Recovery recovery, CompletableFuture<Recovered> result) {
      this.recovery = recovery;
      this.persistenceId = persistenceId;
      this.result = result;
    }

    @Override
    public String persistenceId() {
      return persistenceId;
    }

    @Override
    public Recovery recovery() {
      return recovery;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(
              SnapshotOffer.class,
              offer ->
                  snapshot = Optional.of(new SelectedSnapshot(offer.metadata(), offer.snapshot())))
          .match(
              RecoveryCompleted.class,
              completed -> {
                result.complete(new Recovered(lastSequenceNr(), snapshot, newestReplayed));
                getContext().stop(getSelf());
              })
          .matchAny(event -> newestReplayed = lastSequenceNr())
          .build();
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
