package io.varve.pekko;

import static io.varve.pekko.Queries.Mode.CURRENT;
import static io.varve.pekko.Queries.Mode.LIVE;

import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Pekko's queries, for Java. Thread-safe.
 *
 * <p>Events arrive in the log's commit order, each once. A current query includes every event that
 * was persisted before it started. An offset is exclusive, and is {@code NoOffset} or an envelope's
 * {@link VarveOffset}. A stream fails for an offset from before a restore, and with {@link
 * io.varve.client.EventsGoneException} where events have expired.
 */
public final class VarveReadJournal
    implements EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        EventsByTagQuery,
        CurrentEventsByTagQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery,
        EventTimestampQuery,
        LoadEventQuery,
        CurrentPersistenceIdsQuery {
  /** The id of the read journal, for Java and Scala. */
  public static final String IDENTIFIER = Settings.DEFAULT_PATH + ".query";

  final ActorSystem system;
  private final Queries queries;

  VarveReadJournal(ActorSystem system, Queries queries) {
    this.system = system;
    this.queries = queries;
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(String id, long from, long to) {
    return queries.byPersistenceId(LIVE, id, from, to);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String id, long from, long to) {
    return queries.byPersistenceId(CURRENT, id, from, to);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return queries.byTag(LIVE, tag, offset);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return queries.byTag(CURRENT, tag, offset);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          String entityType, int minSlice, int maxSlice, Offset offset) {
    return queries.bySlices(LIVE, entityType, minSlice, maxSlice, offset);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int minSlice, int maxSlice, Offset offset) {
    return queries.bySlices(CURRENT, entityType, minSlice, maxSlice, offset);
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return Persistence.get(system).sliceForPersistenceId(persistenceId);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return Persistence.get(system).getSliceRanges(numberOfRanges);
  }

  @Override
  public CompletionStage<Optional<Instant>> timestampOf(String persistenceId, long sequenceNr) {
    return queries
        .one(persistenceId, sequenceNr)
        .map(envelope -> Instant.ofEpochMilli(envelope.timestamp()))
        .runWith(Sink.headOption(), system);
  }

  /** Fails with {@link NoSuchElementException} if the event is absent, deleted or erased. */
  @Override
  public <E>
      CompletionStage<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
          String persistenceId, long sequenceNr) {
    return queries
        .<E>one(persistenceId, sequenceNr)
        .runWith(Sink.headOption(), system)
        .thenApply(found ->
            found.orElseThrow(() ->
                new NoSuchElementException("'" + persistenceId + "' has no event " + sequenceNr)));
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return queries.persistenceIds();
  }
}
