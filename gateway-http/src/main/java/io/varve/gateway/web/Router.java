package io.varve.gateway.web;

import com.codahale.metrics.MetricRegistry;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * Makes the routes of a server. All of them find out who asks, read queries and bodies, fail and
 * are counted in the same way. Thread-safe.
 */
public final class Router {
  private final Authenticator authenticator;
  private final ByteBudget bodies;
  private final RequestMetrics requests;

  /**
   * For one server.
   *
   * @param authenticator finds out who asks
   * @param heldBodyBytes how many bytes the bodies of all requests under way may have together
   * @param registry where requests are counted
   */
  public Router(Authenticator authenticator, long heldBodyBytes, MetricRegistry registry) {
    this.authenticator = authenticator;
    this.bodies = new ByteBudget("bodies", heldBodyBytes);
    this.requests = new RequestMetrics(registry);
    registry.registerGauge("held_body_bytes", bodies::taken);
  }

  /** A route that is only read. */
  public HttpService get(Operation operation) {
    return route(Map.of(HttpMethod.GET, operation));
  }

  /** A route that is only posted to. */
  public HttpService post(Operation operation) {
    return route(Map.of(HttpMethod.POST, operation));
  }

  /** A route by its methods; {@code GET} answers {@code HEAD} too. */
  public HttpService route(Map<HttpMethod, Operation> operations) {
    return new Route(operations, authenticator, bodies, requests);
  }

  /** What was counted of all its routes. */
  public RequestMetrics requests() {
    return requests;
  }

  /**
   * Gives a server what all its answers have, whichever route they come from or none: problems for
   * errors, the log's identity, leave for pages of other origins.
   *
   * @param logIdentity the identity of a request's log, once known
   * @param allowedOrigins origins whose pages may use the server from other addresses
   */
  public static void prepare(
      ServerBuilder server,
      Function<ServiceRequestContext, Optional<UUID>> logIdentity,
      Set<String> allowedOrigins) {
    server.errorHandler(new ErrorAnswers());
    server.decorator(new AnswerHeaders(logIdentity));
    server.decorator(new Cors(allowedOrigins));
    server.decorator(
        (next, context, request) -> {
          ResetFloods.watch(context);
          SlowLinks.whileSending(context);
          return next.serve(context, request);
        });
  }
}
