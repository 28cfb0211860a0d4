package io.varve.gateway.http;

import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The request pipeline of one route: selects the operation by method, authenticates, validates the
 * query, calls the endpoint, maps failures to problems and records metrics. Thread-safe.
 */
final class Route implements HttpService {
  private final Map<HttpMethod, Operation> operations;
  private final Authenticator authenticator;
  private final ByteBudget bodies;
  private final RequestMetrics requests;
  private final String allowed;

  Route(
      Map<HttpMethod, Operation> operations,
      Authenticator authenticator,
      ByteBudget bodies,
      RequestMetrics requests) {
    this.operations = withHead(operations);
    this.authenticator = authenticator;
    this.bodies = bodies;
    this.requests = requests;
    TreeSet<String> methods = new TreeSet<>(List.of("OPTIONS"));
    this.operations.keySet().forEach(method -> methods.add(method.name()));
    this.allowed = String.join(", ", methods);
  }

  private static Map<HttpMethod, Operation> withHead(Map<HttpMethod, Operation> operations) {
    Operation get = operations.get(HttpMethod.GET);
    if (get == null || get.streams()) {
      return Map.copyOf(operations);
    }
    Map<HttpMethod, Operation> all = new HashMap<>(operations);
    all.put(HttpMethod.HEAD, get);
    return Map.copyOf(all);
  }

  /** Lets a non-streaming response go out with its headers in one write. */
  @Override
  public ExchangeType exchangeType(RoutingContext routing) {
    Operation operation = operations.get(routing.method());
    return operation == null || operation.streams()
        ? ExchangeType.BIDI_STREAMING
        : ExchangeType.REQUEST_STREAMING;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
    if (request.method() == HttpMethod.OPTIONS) {
      return HttpResponse.of(
          ResponseHeaders.of(HttpStatus.NO_CONTENT, HttpHeaderNames.ALLOW, allowed));
    }
    Operation operation = operations.get(request.method());
    if (operation == null) {
      context.setAdditionalResponseHeader(HttpHeaderNames.ALLOW, allowed);
      return Problem.of(
              ProblemCode.METHOD_NOT_ALLOWED,
              request.method() + " is not allowed for this path; use " + allowed)
          .toResponse();
    }
    requests.count(context.log(), operation);
    return HttpResponse.of(
        attempt(() -> begin(context, request, operation))
            .exceptionally(failure ->
                operation.endpoint().refuse(request.headers(), FieldNames.problem(failure))));
  }

  private CompletableFuture<HttpResponse> begin(
      ServiceRequestContext context, HttpRequest request, Operation operation) {
    operation.bodyBytes().ifPresent(max -> bound(context, request, max));
    // EventSource cannot send headers, so callers may try a token in the URL. Validate the query
    // first, so that the error names the unsupported parameter.
    Optional<Query> checked =
        operation.streams() ? Optional.of(query(request, operation)) : Optional.empty();
    // Other routes authenticate first, so that unauthenticated callers learn nothing.
    CompletableFuture<Optional<Caller>> caller =
        operation.open()
            ? CompletableFuture.completedFuture(Optional.empty())
            : authenticator.authenticate(request.headers()).thenApply(Optional::of);
    return caller.thenCompose(known -> {
      Query query = checked.orElseGet(() -> query(request, operation));
      return operation
          .endpoint()
          .answer(new Exchange(context, request, query, known, bodies, authenticator));
    });
  }

  private static Query query(HttpRequest request, Operation operation) {
    return Query.of(
        operation.readsQuery() ? request.path() : "",
        operation.parameters(),
        operation.repeatable());
  }

  private static void bound(ServiceRequestContext context, HttpRequest request, long max) {
    if (request.headers().contentLength() > max) {
      // Check before setting the limit, which would make Armeria close the connection.
      throw new ProblemException(Exchange.tooLarge(max));
    }
    context.setMaxRequestLength(max);
  }

  private static <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
