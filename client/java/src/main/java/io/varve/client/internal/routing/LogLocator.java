package io.varve.client.internal.routing;

import io.varve.client.AmbiguousLogException;
import io.varve.client.LogDescription;
import io.varve.client.RetryPolicy;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Unary;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.ListMovesRequest;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.MoveState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Finds a log by asking all clusters. It ignores the cluster id in a move's hint, which a restore
 * changes. Thread-safe.
 */
public final class LogLocator {
  /** Enough to get past a failed node. Callers retry the whole lookup. */
  private static final int ATTEMPTS = 3;

  private final List<Nodes> clusters;
  private final Unary unary;
  private final Duration timeout;

  /**
   * The clusters whose last query failed. A lookup that has found its log does not wait for them.
   */
  private final Set<Nodes> failing = ConcurrentHashMap.newKeySet();

  public LogLocator(List<Nodes> clusters, Network network, ClientSettings settings) {
    this.clusters = List.copyOf(clusters);
    this.unary =
        new Unary(
            clusters.get(0),
            network,
            RetryPolicy.defaults().withMaxAttempts(ATTEMPTS),
            new Completions(Optional.empty()));
    this.timeout =
        Collections.min(List.of(settings.connectTimeout(), settings.deadline().dividedBy(2)));
  }

  public List<Nodes> clusters() {
    return clusters;
  }

  /** Reads one cluster's description of a log, linearizably. */
  public static CompletableFuture<Optional<LogDescription>> describe(
      Unary cluster, String name, Duration deadline) {
    // An exact match sorts first among the names with this prefix.
    return cluster.call(
        LogServiceGrpc.getListLogsMethod(),
        () -> ListLogsRequest.newBuilder().setPrefix(name).setLimit(1).build(),
        page ->
            page.getLogsList().stream()
                .filter(log -> log.getName().equals(name))
                .map(Convert::description)
                .findFirst(),
        true,
        deadline);
  }

  /** Returns the listing in which the log is open, or else moved, or else absent. */
  CompletableFuture<Listing> find(String log) {
    return askAll(cluster -> list(cluster, log))
        .thenCompose(listings ->
            mayBeMoving(listings)
                ? askAll(cluster -> listUnlessArriving(cluster, log))
                : CompletableFuture.completedFuture(listings))
        .thenApply(listings -> choose(log, listings));
  }

  /**
   * Clusters respond at different moments, so a move can show its log in two of them or in none.
   */
  private static boolean mayBeMoving(List<Listing> listings) {
    long open = listings.stream().filter(Listing::isOpen).count();
    return open > 1 || (open == 0 && listings.stream().anyMatch(Listing::hasMoved));
  }

  private static Listing choose(String log, List<Listing> listings) {
    List<Listing> open = listings.stream().filter(Listing::isOpen).toList();
    if (open.size() > 1) {
      throw new AmbiguousLogException(
          "the log \"%s\" is open in both %s and %s"
              .formatted(log, open.get(0).cluster(), open.get(1).cluster()));
    }
    if (open.size() == 1) {
      return open.get(0);
    }
    List<VarveException> failures =
        listings.stream().flatMap(one -> one.failure().stream()).toList();
    if (!failures.isEmpty()) {
      // One cluster's refusal is not final while another may still have the log.
      throw failures.stream()
          .filter(UnavailableException.class::isInstance)
          .findFirst()
          .orElse(failures.get(0));
    }
    return listings.stream().filter(Listing::hasMoved).findFirst().orElse(listings.get(0));
  }

  private CompletableFuture<List<Listing>> askAll(Function<Nodes, CompletableFuture<Listing>> ask) {
    List<Nodes> awaited = clusters.stream().filter(cluster -> !failing.contains(cluster)).toList();
    Map<Nodes, Listing> answers = new ConcurrentHashMap<>();
    CompletableFuture<List<Listing>> result = new CompletableFuture<>();
    for (Nodes cluster : clusters) {
      var _ =
          ask.apply(cluster)
              .exceptionally(error -> failed(cluster, error))
              .thenAccept(answer -> {
                answers.put(cluster, answer);
                if (answers.size() == clusters.size()
                    || (answers.keySet().containsAll(awaited)
                        && answers.values().stream().anyMatch(Listing::isOpen))) {
                  result.complete(
                      clusters.stream().map(answers::get).filter(Objects::nonNull).toList());
                }
              });
    }
    return result;
  }

  private CompletableFuture<Listing> list(Nodes cluster, String log) {
    return describe(unary.on(cluster), log, timeout)
        .thenApply(found -> {
          failing.remove(cluster);
          return new Listing(cluster, found, Optional.empty());
        });
  }

  /** In this order, a log that opens in between is not missed. */
  private CompletableFuture<Listing> listUnlessArriving(Nodes cluster, String log) {
    return unary
        .on(cluster)
        .call(
            MoveServiceGrpc.getListMovesMethod(),
            ListMovesRequest::getDefaultInstance,
            moves ->
                moves.getMovesOrDefault(log, LogMove.getDefaultInstance()).getState()
                    == MoveState.MOVE_STATE_ARRIVING,
            true,
            timeout)
        .thenCompose(arriving ->
            arriving
                ? CompletableFuture.completedFuture(
                    unavailable(cluster, "has not opened the moved log \"" + log + "\" yet"))
                : list(cluster, log));
  }

  private Listing failed(Nodes cluster, Throwable error) {
    failing.add(cluster);
    Failure failure = Failure.ofLookup(error);
    return failure.retriable()
        ? unavailable(
            cluster, "may have the log, but is not responding: " + failure.exception().getMessage())
        : new Listing(cluster, Optional.empty(), Optional.of(failure.exception()));
  }

  private static Listing unavailable(Nodes cluster, String why) {
    return new Listing(
        cluster,
        Optional.empty(),
        Optional.of(new UnavailableException(cluster + " " + why, null)));
  }

  /** Fails current and future lookups. */
  public void close() {
    unary.close();
  }
}
