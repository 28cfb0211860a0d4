package io.varve.pekko;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Records Pekko's deletions in a second source per entity, whose newest event counts. The records
 * tell those deletions from other gaps, and need no right but {@code append}.
 */
final class Deletions {
  static final String PREFIX = "pekko-deleted/";

  private static final String TYPE = "PekkoEventsDeleted";
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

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
  private final Snapshots snapshots;

  Deletions(VarveClient log, Snapshots snapshots) {
    this.log = log;
    this.snapshots = snapshots;
  }

  static CompletableFuture<Limits> limits(VarveClient log, String persistenceId) {
    return Pages.newest(log, PREFIX + persistenceId)
        .thenApply(record -> record.map(Limits::of).orElse(Limits.NONE));
  }

  /** Deletes the existing events up to a version. */
  CompletionStage<Void> delete(String persistenceId, long toVersion) {
    return snapshots
        .anyValid(persistenceId)
        .thenCombine(
            log.sourceAsync(persistenceId, ReadConsistency.linearizable()),
            (hasSnapshot, entity) -> {
              long upTo = Math.min(toVersion, entity.version());
              return new Limits(upTo, hasSnapshot ? 0 : upTo);
            })
        .thenCompose(limits -> raise(PREFIX + persistenceId, limits, 0))
        .thenCompose(done -> discardUnlessReplaced(persistenceId));
  }

  /**
   * Discards the deleted events if the entity has no snapshot. Deletions of events and of snapshots
   * may run at once. Each calls this after its write, so the later one sees both.
   */
  CompletionStage<Void> discardUnlessReplaced(String persistenceId) {
    return limits(log, persistenceId)
        .thenCompose(
            seen ->
                seen.discarded() == seen.deleted()
                    ? DONE
                    : snapshots
                        .anyValid(persistenceId)
                        .thenCompose(
                            hasSnapshot ->
                                hasSnapshot
                                    ? DONE
                                    : raise(
                                        PREFIX + persistenceId,
                                        new Limits(seen.deleted(), seen.deleted()),
                                        0)));
  }

  /**
   * @param minVersion a version that the source is known to have, which a gap marker may not show
   */
  private CompletableFuture<Void> raise(String source, Limits to, long minVersion) {
    return Pages.newest(log, source)
        .thenCompose(
            newest -> {
              Limits old = newest.map(Limits::of).orElse(Limits.NONE);
              Limits limits =
                  new Limits(
                      Math.max(old.deleted(), to.deleted()),
                      Math.max(old.discarded(), to.discarded()));
              if (limits.equals(old)) {
                return DONE;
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
                              ? raise(source, to, conflict.failed().get(0).foundVersion())
                              : DONE);
            });
  }
}
