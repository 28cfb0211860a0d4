package io.varve.gateway.http;

import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The {@code since} parameter: a read starts at the first event recorded at or after a time. */
public record Since(Instant time) {
  /** The limit of a protobuf timestamp. */
  private static final Instant MAX_TIME = Instant.parse("9999-12-31T23:59:59.999999999Z");

  /**
   * Parses the parameter, if present.
   *
   * @throws ProblemException 400, if it is not an RFC 3339 time or comes with another start
   */
  public static Optional<Since> of(Query query) {
    query.exclude("after", "since");
    query.exclude("afterVersion", "since");
    return query.text("since").map(Since::parse);
  }

  private static Since parse(String text) {
    try {
      Instant time = OffsetDateTime.parse(text).toInstant();
      if (!time.isAfter(MAX_TIME)) {
        return new Since(time);
      }
    } catch (DateTimeParseException e) {
      // Reported below.
    }
    throw ProblemException.invalid(
        "since",
        "'since' must be an RFC 3339 time such as 2026-11-21T10:15:30Z ('+' is %2B), not '"
            + Query.shortened(text)
            + "'");
  }

  /** Returns the exclusive start position, which is the head for a time in the future. */
  public CompletableFuture<Long> position(VarveClient client) {
    // A lagging node would answer with its own head, and the read would include older events.
    return time.isAfter(Instant.EPOCH)
        ? client.positionAtAsync(time.minusNanos(1), ReadConsistency.linearizable())
        : CompletableFuture.completedFuture(0L);
  }
}
