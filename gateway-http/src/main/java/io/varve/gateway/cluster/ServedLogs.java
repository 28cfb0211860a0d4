package io.varve.gateway.cluster;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AttributeKey;
import io.varve.client.VarveClient;
import io.varve.gateway.web.Access;
import io.varve.gateway.web.Caller;
import io.varve.gateway.web.Exchange;
import io.varve.gateway.web.Operation;
import io.varve.gateway.web.Problem;
import io.varve.gateway.web.ProblemCode;
import io.varve.gateway.web.ProblemException;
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

/** The logs that a gateway serves: its own, and the others that it is told to. Thread-safe. */
public final class ServedLogs implements AutoCloseable {
  private static final String PARAMETER = "log";
  private static final AttributeKey<Cluster> CHOSEN =
      AttributeKey.valueOf(ServedLogs.class, "CHOSEN");

  /** A client has 256 reads and subscriptions open at most, so the other logs share several. */
  private static final int CLIENTS = 8;

  private final Cluster own;
  private final List<String> others;
  private final Supplier<VarveClient> clients;
  private final Map<String, Cluster> found = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Map<Integer, Cluster> shared = new HashMap<>();
  private boolean closed;

  /**
   * Serves logs until it is closed.
   *
   * @param others names and prefixes
   * @param clients makes clients for the others, when they are first needed
   */
  public ServedLogs(Cluster own, List<String> others, Supplier<VarveClient> clients) {
    this.own = own;
    this.others = List.copyOf(others);
    this.clients = clients;
  }

  /** Only one log. */
  public ServedLogs(Cluster own) {
    this(own, List.of(), own::client);
  }

  /** The log of requests that name none. */
  public Cluster own() {
    return own;
  }

  public boolean serves(String name) {
    return name.equals(own.name()) || (LogNames.isName(name) && LogNames.include(others, name));
  }

  /** An operation on whichever log a request names; its endpoint finds the log by {@link #of}. */
  public Operation onAny(Operation operation) {
    return operation
        .taking(PARAMETER)
        .after(
            exchange ->
                choose(exchange.caller(), exchange.query().name(PARAMETER))
                    .thenAccept(log -> exchange.context().setAttr(CHOSEN, log)));
  }

  /** The log that a request for an operation of {@link #onAny} is for. */
  public static Cluster of(Exchange exchange) {
    return Objects.requireNonNull(exchange.context().attr(CHOSEN), "no log was chosen");
  }

  /** The identity that an answer tells: of the log that its request is for, once that is known. */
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
    // Asked first, so that nothing is kept for names that callers make up.
    return own.client()
        .logs()
        .describeAsync(name)
        .thenApply(
            log -> {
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
