package io.varve.gateway.cluster;

import io.varve.client.LogIdentityMismatchException;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.sources.LogNames;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gateway's handle on one log of the cluster. A client is bound to one log identity for life.
 * When the identity changes (the cluster was restored or replaced), the client is replaced, so that
 * no operation spans two histories. Thread-safe.
 */
public final class Cluster implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);

  /** A client shared by several logs. Guarded by its own monitor. */
  private static final class Connection {
    final Supplier<VarveClient> clients;
    final List<Runnable> replaced = new CopyOnWriteArrayList<>();
    VarveClient client;
    boolean closed;

    Connection(Supplier<VarveClient> clients) {
      this.clients = clients;
      this.client = clients.get();
    }
  }

  private final Connection connection;
  private final String name;

  /** Whether the connection's client is bound directly to this log. */
  private final boolean direct;

  /**
   * Creates a handle on the default log.
   *
   * @param clients the client factory; first called by this constructor
   */
  public Cluster(Supplier<VarveClient> clients) {
    this(LogNames.DEFAULT, clients);
  }

  /** Creates a handle on the named log, to which the clients must be bound. */
  public Cluster(String name, Supplier<VarveClient> clients) {
    this(new Connection(clients), name, true);
  }

  private Cluster(Connection connection, String name, boolean direct) {
    this.connection = connection;
    this.name = name;
    this.direct = direct;
  }

  /** Returns a handle on another log that shares this one's connections and lifetime. */
  public Cluster log(String other) {
    return other.equals(name) ? this : new Cluster(connection, other, false);
  }

  public String name() {
    return name;
  }

  /** Returns the current client. Do not cache it: it may be replaced. */
  public VarveClient client() {
    synchronized (connection) {
      return direct ? connection.client : connection.client.log(name);
    }
  }

  /** Returns the log identity, if a response has reported it. */
  public Optional<UUID> knownIdentity() {
    return client().logIdentity();
  }

  /** Returns the log identity, fetching it from the cluster if necessary. */
  public CompletableFuture<UUID> identity() {
    return call(Cluster::identityOf);
  }

  /**
   * Calls the cluster. If the log identity has changed, this call fails with {@link
   * LogIdentityMismatchException}, the {@link #onReplaced} callbacks run, and later calls use the
   * new identity.
   */
  public <T> CompletableFuture<T> call(Function<VarveClient, CompletableFuture<T>> call) {
    VarveClient used = client();
    CompletableFuture<T> future = call.apply(used);
    return future.whenComplete((result, failure) -> noticed(used, failure));
  }

  /**
   * Calls the cluster after checking the log identity.
   *
   * @param expected the required identity; empty accepts any
   */
  public <T> CompletableFuture<T> call(
      Optional<UUID> expected, Function<VarveClient, CompletableFuture<T>> call) {
    if (expected.isEmpty()) {
      return call(call);
    }
    return call(used ->
        identityOf(used)
            .thenCompose(identity -> {
              if (!identity.equals(expected.get())) {
                throw new ProblemException(
                    Problem.of(
                        ProblemCode.LOG_IDENTITY_MISMATCH,
                        "the log's identity is "
                            + identity
                            + ", not "
                            + expected.get()
                            + ": the cluster was restored or replaced",
                        "logIdentity"));
              }
              return call.apply(used);
            }));
  }

  /** Reports the failure of a call that bypassed {@link #call}, such as a subscription. */
  @SuppressWarnings("ReferenceEquality")
  public void noticed(VarveClient used, @Nullable Throwable failure) {
    if (failure == null
        || !(Problems.unwrap(failure) instanceof LogIdentityMismatchException mismatch)) {
      return;
    }
    VarveClient old;
    synchronized (connection) {
      if (client() != used || connection.closed) {
        return;
      }
      old = connection.client;
      connection.client = connection.clients.get();
    }
    LOG.warn("the cluster's log identity has changed: {}", mismatch.getMessage());
    connection.replaced.forEach(Runnable::run);
    // The old client's calls in flight would fail for the same reason.
    old.close();
  }

  /** Registers a callback for log identity changes. It must return quickly. */
  public void onReplaced(Runnable listener) {
    connection.replaced.add(listener);
  }

  /** Closes the client. Idempotent. */
  @Override
  public void close() {
    VarveClient last;
    synchronized (connection) {
      connection.closed = true;
      last = connection.client;
    }
    last.close();
  }

  private static CompletableFuture<UUID> identityOf(VarveClient client) {
    return client
        .logIdentity()
        .map(CompletableFuture::completedFuture)
        .orElseGet(() ->
            client
                .headAsync(ReadConsistency.local())
                .thenApply(head -> client.logIdentity().orElseThrow()));
  }
}
