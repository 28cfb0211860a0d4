package io.varve.gateway.cluster;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AttributeKey;
import io.varve.client.VarveClient;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.Operation;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.sources.LogNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** The logs that a gateway serves: its main log and any others configured. Thread-safe. */
public final class ServedLogs implements AutoCloseable {
  private static final String PARAMETER = "log";
  private static final AttributeKey<Cluster> CHOSEN =
      AttributeKey.valueOf(ServedLogs.class, "CHOSEN");

  /** A client allows 256 open reads and subscriptions, so the other logs share a pool. */
  private static final int CLIENTS = 8;

  private final Cluster own;
  private final ShareCache shares;
  private final List<String> others;
  private final Supplier<VarveClient> clients;
  private final Map<String, Cluster> found = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Map<Integer, Cluster> shared = new HashMap<>();
  private boolean closed;

  /**
   * Creates the set of served logs.
   *
   * @param others log names and prefixes
   * @param clients creates clients for the other logs on first use
   */
  public ServedLogs(
      Cluster own, List<String> others, Supplier<VarveClient> clients, ShareCache shares) {
    this.shares = shares;
    this.own = own;
    this.others = List.copyOf(others);
    this.clients = clients;
  }

  /** Serves a single log. */
  public ServedLogs(Cluster own) {
    this(own, List.of(), own::client, new ShareCache(List.of(), System::nanoTime));
  }

  /** Returns the main log, used for requests that name none. */
  public Cluster own() {
    return own;
  }

  public ShareCache shares() {
    return shares;
  }

  public boolean serves(String name) {
    return name.equals(own.name()) || (LogNames.isName(name) && LogNames.include(others, name));
  }

  /**
   * Adds the {@code log} parameter to an operation. Its endpoint gets the log from {@link #of}, and
   * a caller with its shares there. It may run twice, so it must authorize before it acts.
   */
  public Operation onAny(Operation operation) {
    return operation
        .taking(PARAMETER)
        .decorated((exchange, endpoint) ->
            choose(exchange.caller(), exchange.query().name(PARAMETER))
                .thenCompose(log -> {
                  exchange.context().setAttr(CHOSEN, log);
                  return answer(exchange, endpoint, log);
                }));
  }

  private CompletableFuture<HttpResponse> answer(
      Exchange exchange, Endpoint endpoint, Cluster log) {
    return shares
        .authorize(
            exchange::caller,
            log,
            caller -> {
              Access.requireLog(caller, log.name());
              return endpoint.answer(exchange.as(caller));
            })
        .thenCompose(response ->
            shares
                .confirm(exchange.caller(), log, exchange.readCheck())
                .thenApply(allowed -> response));
  }

  /** Returns the log that {@link #onAny} resolved for the request. */
  public static Cluster of(Exchange exchange) {
    return Objects.requireNonNull(exchange.context().attr(CHOSEN), "no log was chosen");
  }

  /** Returns the identity of the request's log, if known, for use in the response. */
  public Optional<UUID> knownIdentity(ServiceRequestContext request) {
    Cluster chosen = request.attr(CHOSEN);
    if (chosen != null) {
      return chosen.knownIdentity();
    }
    return request.queryParam(PARAMETER) == null ? own.knownIdentity() : Optional.empty();
  }

  private CompletableFuture<Cluster> choose(Caller caller, Optional<String> named) {
    String name = named.orElse(own.name());
    if (named.isEmpty()) {
      Access.requireLog(caller, name);
    } else if (!serves(name) || !caller.grants().mayUse(name)) {
      throw notFound(name);
    }
    Cluster known = name.equals(own.name()) ? own : found.get(name);
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    // Check that the log exists, so that callers cannot fill the cache with made-up names.
    return own.client()
        .logs()
        .describeAsync(name)
        .thenApply(log -> {
          if (log.isEmpty()) {
            throw notFound(name);
          }
          return found.computeIfAbsent(name, this::connect);
        });
  }

  private synchronized Cluster connect(String name) {
    return closed
        ? own.log(name)
        : shared
            .computeIfAbsent(
                Math.floorMod(name.hashCode(), CLIENTS), number -> new Cluster(own.name(), clients))
            .log(name);
  }

  private static ProblemException notFound(String name) {
    return new ProblemException(
        Problem.of(ProblemCode.LOG_NOT_FOUND, LogNames.notFound(name), PARAMETER));
  }

  @Override
  public void close() {
    List<Cluster> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(shared.values());
    }
    all.forEach(Cluster::close);
    own.close();
  }
}
