package io.varve.pekko;

import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.util.concurrent.CompletableFuture;

/**
 * Records Pekko's deletions in a second source per entity, whose newest event counts. The records
 * tell those deletions from other gaps, and need no right but {@code append}.
 */
final class Deletions {
  static final String PREFIX = "pekko-deleted/";

  private static final String TYPE = "PekkoEventsDeleted";

  private final VarveClient log;

  Deletions(VarveClient log) {
    this.log = log;
  }

  /** Returns the version up to which Pekko has deleted an entity's events; 0 = none. */
  CompletableFuture<Long> deletedUpTo(String persistenceId) {
    return Pages.newest(log, PREFIX + persistenceId)
        .thenApply(record -> record.map(Deletions::upTo).orElse(0L));
  }

  /** Returns a record's version limit; 0 for a gap marker, or an erasure's stub or notice. */
  static long upTo(Event record) {
    return record.type().equals(TYPE)
        ? Payloads.parse(record.data()).path("upToVersion").asLong()
        : 0;
  }

  /** Deletes the existing events up to a version. */
  CompletableFuture<Void> delete(String persistenceId, long upTo) {
    return log.sourceAsync(persistenceId, ReadConsistency.linearizable())
        .thenCompose(entity -> raise(PREFIX + persistenceId, Math.min(upTo, entity.version()), 0));
  }

  /**
   * @param minVersion a version that the source is known to have, which a gap marker may not show
   */
  private CompletableFuture<Void> raise(String source, long upTo, long minVersion) {
    return Pages.newest(log, source)
        .thenCompose(
            newest -> {
              if (newest.map(Deletions::upTo).orElse(0L) >= upTo) {
                return CompletableFuture.completedFuture(null);
              }
              NewEvent record =
                  NewEvent.builder(source, TYPE)
                      .data("{\"upToVersion\":" + upTo + "}")
                      .contentType("application/json")
                      .build();
              long version = Math.max(minVersion, newest.map(Event::version).orElse(0L));
              return log.appendAsync(record, ExpectedVersion.exactly(source, version))
                  .thenCompose(
                      result ->
                          result instanceof AppendResult.Conflict conflict
                              ? raise(source, upTo, conflict.failed().get(0).foundVersion())
                              : CompletableFuture.completedFuture(null));
            });
  }
}
