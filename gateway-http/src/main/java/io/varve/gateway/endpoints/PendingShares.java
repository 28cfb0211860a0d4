package io.varve.gateway.endpoints;

import io.varve.client.EventStream;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.cluster.ShareCache;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Workers;
import io.varve.sources.Intents;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Defers the denial of a pushed event while an earlier intent of its client is undecided, because
 * that verdict may share the event's source. So a device can create a project and fill it offline.
 * Thread-safe.
 */
final class PendingShares {
  private final ShareCache shares;
  private final Workers reading;

  PendingShares(ShareCache shares, Workers reading) {
    this.shares = shares;
    this.reading = reading;
  }

  /**
   * Fails with a retryable error if a run must wait. Checks only the first event: after a later one
   * is denied, clients push those before it, which may include the intent.
   */
  CompletableFuture<Void> check(Exchange exchange, PushBody run) {
    Caller caller = exchange.caller();
    String source = run.elements().get(0).event().map(NewEvent::source).orElse("");
    if (!shares.shareable().covers(source) || caller.grants().mayAppend(source)) {
      return CompletableFuture.completedFuture(null);
    }
    Cluster log = ServedLogs.of(exchange);
    String intents = Intents.SOURCES + caller.origin(run.clientId());
    return log.call(client -> reading.run(() -> hasUndecided(client, intents)))
        .thenCompose(undecided ->
            undecided
                ? requireShare(caller, log, source)
                : CompletableFuture.completedFuture(null));
  }

  private CompletableFuture<Void> requireShare(Caller caller, Cluster log, String source) {
    return shares
        .withShares(caller, log, true)
        .thenAccept(current -> {
          if (!current.grants().mayAppend(source)) {
            throw new ProblemException(
                Problem.of(
                        ProblemCode.UNAVAILABLE,
                        "this client may not append to '"
                            + source
                            + "' yet, and an earlier intent still waits for its verdict")
                    .retryAfter(Duration.ofSeconds(1)));
          }
        });
  }

  /** Verdicts come in order, and only decided intents expire. */
  private static boolean hasUndecided(VarveClient log, String intents) {
    try (EventStream events =
        log.read(
            ReadOptions.builder().source(intents).backward().tellMissing().limit(16).build())) {
      return events.stream()
          .filter(event -> !event.isErasureNotice())
          .findFirst()
          .filter(newest -> !newest.isMissing() && !IntentEndpoint.isDecided(log, newest))
          .isPresent();
    }
  }
}
