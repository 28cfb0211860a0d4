package io.varve.pekko;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * Records Pekko's deletions in a second source per entity, whose newest event counts. The records
 * tell those deletions from other gaps, and need no right but {@code append}.
 */
final class Deletions {
  static final String PREFIX = "pekko-deleted/";

  private static final String TYPE = "PekkoEventsDeleted";

  /**
   * An entity's deletions, as versions; 0 = none.
   *
   * @param deleted Pekko has deleted the events up to this
   * @param discarded no snapshot replaces the deleted events up to this. An entity needs the later
   *     ones unless it has loaded their snapshot, which may be lost, or may have been saved by
   *     another instance during its recovery
   */
  record Limits(long deleted, long discarded) {
    static final Limits NONE = new Limits(0, 0);

    /** A gap marker, and an erasure's stub or notice, have no limits. */
    static Limits of(Event record) {
      if (!record.type().equals(TYPE)) {
        return NONE;
      }
      JsonNode data = Payloads.parse(record.data());
      return new Limits(
          data.path("upToVersion").asLong(), data.path("discardedUpToVersion").asLong());
    }
  }

  private final VarveClient log;

  Deletions(VarveClient log) {
    this.log = log;
  }

  CompletableFuture<Limits> limits(String persistenceId) {
    return Pages.newest(log, PREFIX + persistenceId)
        .thenApply(record -> record.map(Limits::of).orElse(Limits.NONE));
  }

  /** Deletes the existing events up to a version. */
  CompletableFuture<Void> delete(String persistenceId, long toVersion, boolean hasSnapshot) {
    return log.sourceAsync(persistenceId, ReadConsistency.linearizable())
        .thenApply(entity -> Math.min(toVersion, entity.version()))
        .thenCompose(
            upTo ->
                update(
                    PREFIX + persistenceId,
                    old ->
                        new Limits(
                            Math.max(old.deleted(), upTo),
                            Math.max(old.discarded(), hasSnapshot ? 0 : upTo)),
                    0));
  }

  /** Records that Pekko has deleted an entity's last snapshot. */
  CompletableFuture<Void> discardDeleted(String persistenceId) {
    return update(PREFIX + persistenceId, old -> new Limits(old.deleted(), old.deleted()), 0);
  }

  /**
   * @param minVersion a version that the source is known to have, which a gap marker may not show
   */
  private CompletableFuture<Void> update(
      String source, UnaryOperator<Limits> change, long minVersion) {
    return Pages.newest(log, source)
        .thenCompose(
            newest -> {
              Limits old = newest.map(Limits::of).orElse(Limits.NONE);
              Limits limits = change.apply(old);
              if (limits.equals(old)) {
                return CompletableFuture.completedFuture(null);
              }
              NewEvent record =
                  NewEvent.builder(source, TYPE)
                      .data(
                          "{\"upToVersion\":"
                              + limits.deleted()
                              + ",\"discardedUpToVersion\":"
                              + limits.discarded()
                              + "}")
                      .contentType("application/json")
                      .build();
              long version = Math.max(minVersion, newest.map(Event::version).orElse(0L));
              return log.appendAsync(record, ExpectedVersion.exactly(source, version))
                  .thenCompose(
                      result ->
                          result instanceof AppendResult.Conflict conflict
                              ? update(source, change, conflict.failed().get(0).foundVersion())
                              : CompletableFuture.completedFuture(null));
            });
  }
}
