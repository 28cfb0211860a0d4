package io.varve.pekko;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/** The plugin {@code varve.pekko.journal}. Pekko creates it. */
public final class VarveJournal extends AsyncWriteJournal {
  /** An entity's batch is split between its atomic writes, to stay within a node's limits. */
  private static final int EVENTS_PER_APPEND = 1_000;

  /** The source of its deletions must fit the nodes' default limit for names. */
  private static final int MAX_ID_BYTES = 512 - Deletions.PREFIX.length();

  /** Stands for an event that an event adapter has thrown for. */
  private record AdapterFailure(Exception cause) {}

  private final ActorSystem system = context().system();
  private final JournalEvents mapping = new JournalEvents(system);
  private final PendingWrites pending = new PendingWrites();
  private final VarveClient log;
  private final Deletions deletions;

  /** Pekko passes the plugin's settings and their path. */
  public VarveJournal(Config config, String pluginId) {
    log = Clients.of(system, pluginId);
    deletions = new Deletions(log, new Snapshots(log, system));
  }

  /** Pekko would reject the batch itself, and so leave its sequence numbers without versions. */
  @Override
  public Seq<AtomicWrite> preparePersistentBatch(Seq<PersistentEnvelope> batch) {
    try {
      return super.preparePersistentBatch(batch);
    } catch (Exception e) {
      List<AtomicWrite> writes = new ArrayList<>();
      for (PersistentEnvelope envelope : CollectionConverters.asJava(batch)) {
        if (envelope instanceof AtomicWrite write) {
          List<PersistentRepr> failed =
              CollectionConverters.asJava(write.payload()).stream()
                  .map(event -> event.withPayload(new AdapterFailure(e)))
                  .toList();
          writes.add(new AtomicWrite(CollectionConverters.asScala(failed).toList()));
        }
      }
      return CollectionConverters.asScala(writes).toList();
    }
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> batch) {
    AtomicWrite first = batch.iterator().next();
    String persistenceId = first.persistenceId();
    List<Optional<Exception>> rejections = new ArrayList<>();
    List<List<NewEvent>> writes = new ArrayList<>();
    for (AtomicWrite write : batch) {
      List<PersistentRepr> events = CollectionConverters.asJava(write.payload());
      Optional<Exception> rejection = Optional.empty();
      if (events.get(0).payload() instanceof AdapterFailure failure) {
        rejection = Optional.of(failure.cause());
      } else {
        try {
          writes.add(events.stream().map(mapping::encode).toList());
        } catch (Exception notSerializable) {
          rejection = Optional.of(notSerializable);
        }
      }
      if (rejection.isPresent()) {
        writes.add(events.stream().map(JournalEvents::placeholder).toList());
      }
      rejections.add(rejection);
    }
    return Futures.toScala(
        pending
            .write(persistenceId, () -> append(persistenceId, first.lowestSequenceNr() - 1, writes))
            .thenApply(done -> rejections));
  }

  /** Appends as many of the atomic writes as fit one request, and then the rest. */
  private CompletionStage<Void> append(String source, long version, List<List<NewEvent>> writes) {
    List<NewEvent> events = new ArrayList<>();
    int taken = 0;
    long bytes = 0;
    for (List<NewEvent> write : writes) {
      bytes += write.stream().mapToLong(e -> e.data().size() + e.metadata().size()).sum();
      if (taken > 0
          && (bytes > Payloads.MAX_BYTES || events.size() + write.size() > EVENTS_PER_APPEND)) {
        break;
      }
      events.addAll(write);
      taken++;
    }
    List<List<NewEvent>> rest = writes.subList(taken, writes.size());
    return log.appendAsync(
            AppendRequest.builder().events(events).expectVersion(source, version).build())
        .thenCompose(
            result -> {
              if (result instanceof AppendResult.Conflict conflict) {
                throw conflict(source, version, conflict.failed().get(0).foundVersion());
              }
              return rest.isEmpty()
                  ? CompletableFuture.completedFuture(null)
                  : append(source, version + events.size(), rest);
            });
  }

  private static IllegalStateException conflict(String source, long expected, long found) {
    return new IllegalStateException(
        "'%s' is at sequence number %d, but the log is at %d: another instance of the entity has written, or its events were erased"
            .formatted(source, expected, found));
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long snapshotSequenceNr) {
    // Every entity asks this before its first write.
    requireValid(persistenceId);
    return Futures.toScala(
        pending
            .read(
                persistenceId, () -> log.sourceAsync(persistenceId, ReadConsistency.linearizable()))
            .thenApply(
                source -> {
                  if (source.version() < snapshotSequenceNr) {
                    throw new IllegalStateException(
                        "'%s' has a snapshot at sequence number %d, but only %d events in the log '%s'. Delete that snapshot, or restore the events"
                            .formatted(
                                persistenceId,
                                snapshotSequenceNr,
                                source.version(),
                                log.logName()));
                  }
                  return source.version();
                }));
  }

  private static void requireValid(String persistenceId) {
    if (persistenceId.startsWith(Deletions.PREFIX)
        || persistenceId.getBytes(UTF_8).length > MAX_ID_BYTES) {
      throw new IllegalArgumentException(
          "a persistence id must have at most %d bytes, and must not start with %s: %s"
              .formatted(MAX_ID_BYTES, Deletions.PREFIX, persistenceId));
    }
  }

  @Override
  public Future<Void> doAsyncReplayMessages(
      String persistenceId, long from, long to, long max, Consumer<PersistentRepr> entity) {
    boolean afterSnapshot = from > 1;
    return Futures.toScala(
        (afterSnapshot
                ? CompletableFuture.completedFuture(from - 1)
                : Deletions.limits(log, persistenceId).thenApply(Deletions.Limits::discarded))
            .thenCompose(
                after -> {
                  if (after >= to || max == 0) {
                    return CompletableFuture.<Void>completedFuture(null);
                  }
                  HistoryCheck check = new HistoryCheck(persistenceId, afterSnapshot, after);
                  return Pages.after(log, persistenceId, after)
                      .takeWhile(event -> event.version() < to, true)
                      .filter(check::accept)
                      .take(max)
                      .runForeach(event -> entity.accept(mapping.decode(event)), system)
                      .thenRun(check::finish);
                }));
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    return Futures.toScala(deletions.delete(persistenceId, toSequenceNr));
  }
}
