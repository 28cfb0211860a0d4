package io.varve.client.internal.routing;

import io.varve.client.LogDescription;
import io.varve.client.LogMovedException;
import io.varve.client.LogNotFoundException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.sources.LogNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Remembers the cluster of one log, and looks it up again when calls fail there. Thread-safe. */
public final class LogRoute implements Route {
  private final String log;
  private final LogLocator locator;
  private final boolean requiresOpen;
  private final AtomicReference<@Nullable Nodes> current = new AtomicReference<>();
  private final AtomicReference<@Nullable CompletableFuture<Nodes>> lookup =
      new AtomicReference<>();

  /** Creates a route to the cluster in which the log is open. */
  public LogRoute(String log, LogLocator locator) {
    this(log, locator, true);
  }

  private LogRoute(String log, LogLocator locator, boolean requiresOpen) {
    this.log = log;
    this.locator = locator;
    this.requiresOpen = requiresOpen;
  }

  /** Creates a route to the cluster whose listing describes the log, even as moved or absent. */
  public static Route toListing(String log, LogLocator locator) {
    return new LogRoute(log, locator, false);
  }

  /** The error for a log that has moved, and that no configured cluster has. */
  public static LogMovedException movedAway(String log, String cluster) {
    return new LogMovedException(
        "the log \""
            + log
            + "\" has moved to the cluster "
            + cluster
            + ", which is not configured, has dropped the log, or does not grant it to this token",
        cluster);
  }

  @Override
  public List<Nodes> clusters() {
    return locator.clusters();
  }

  @Override
  public Optional<Nodes> known() {
    return Optional.ofNullable(current.get());
  }

  @Override
  public CompletableFuture<Nodes> lookUp() {
    CompletableFuture<Nodes> started = new CompletableFuture<>();
    CompletableFuture<Nodes> running = lookup.compareAndExchange(null, started);
    if (running != null) {
      // A lookup that began earlier may have missed the log's creation.
      return running.exceptionallyCompose(error ->
          Failure.ofLookup(error).exception() instanceof LogNotFoundException
              ? find()
              : CompletableFuture.failedFuture(error));
    }
    var _ =
        find()
            .whenComplete((cluster, error) -> {
              lookup.set(null);
              if (error == null) {
                started.complete(cluster);
              } else {
                started.completeExceptionally(error);
              }
            });
    return started.copy();
  }

  private CompletableFuture<Nodes> find() {
    return locator
        .find(log)
        .thenApply(found -> {
          if (requiresOpen && !found.isOpen()) {
            throw found
                .log()
                .flatMap(LogDescription::movedTo)
                .<VarveException>map(cluster -> movedAway(log, cluster))
                .orElseGet(() -> new LogNotFoundException(LogNames.notFound(log)));
          }
          current.set(found.cluster());
          return found.cluster();
        });
  }

  @Override
  public Failure afterFailure(Nodes cluster, Failure failure) {
    if (hasLeft(failure.exception())) {
      current.compareAndSet(cluster, null);
      return new Failure(
          new UnavailableException(cluster + " does not serve the log \"" + log + "\" now", null),
          true,
          true,
          Duration.ZERO);
    }
    if (failure.blamesNode() && lookup.get() == null) {
      // The log may have left before its cluster failed. Keep the route meanwhile: local reads work
      // without the majority that a lookup needs.
      var _ = lookUp();
    }
    return failure;
  }

  /** A reaction names a second log, and only the message says which one was not found. */
  private boolean hasLeft(VarveException error) {
    return error instanceof LogMovedException
        || (error instanceof LogNotFoundException
            && LogNames.notFound(log).equals(error.getMessage()));
  }
}
