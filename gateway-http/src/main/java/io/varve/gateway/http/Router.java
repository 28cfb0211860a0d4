package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.varve.metrics.Metrics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * Creates a server's routes, with common authentication, parsing, error handling and metrics.
 * Thread-safe.
 */
public final class Router {
  private final Authenticator authenticator;
  private final ByteBudget bodies;
  private final RequestMetrics requests;

  /**
   * Creates a router for one server.
   *
   * @param heldBodyBytes the total size limit for request bodies in flight
   */
  public Router(Authenticator authenticator, long heldBodyBytes, Metrics registry) {
    this.authenticator = authenticator;
    this.bodies = new ByteBudget("bodies", heldBodyBytes);
    this.requests = new RequestMetrics(registry);
    registry.gauge(
        "varve_gateway_held_body_bytes", "Memory used by the bodies of requests.", bodies::taken);
  }

  public HttpService get(Operation operation) {
    return route(Map.of(HttpMethod.GET, operation));
  }

  public HttpService post(Operation operation) {
    return route(Map.of(HttpMethod.POST, operation));
  }

  /** Returns a route with one operation per method. A non-streaming GET also serves HEAD. */
  public HttpService route(Map<HttpMethod, Operation> operations) {
    return new Route(operations, authenticator, bodies, requests);
  }

  public RequestMetrics requests() {
    return requests;
  }

  /**
   * Installs server-wide response handling: problem details, the log identity header and CORS.
   *
   * @param logIdentity returns the identity of a request's log, once known
   * @param allowedOrigins the CORS origins
   */
  public static void prepare(
      ServerBuilder server,
      Function<ServiceRequestContext, Optional<UUID>> logIdentity,
      Set<String> allowedOrigins) {
    server.errorHandler(new ErrorResponses());
    server.decorator(new CommonHeaders(logIdentity));
    server.decorator(new Cors(allowedOrigins));
    server.decorator((next, context, request) -> {
      RapidResetGuard.watch(context);
      SlowLinks.whileSending(context);
      return next.serve(context, request);
    });
  }
}
