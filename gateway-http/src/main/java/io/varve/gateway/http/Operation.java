package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.Collections;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Describes one HTTP method of a route. Immutable.
 *
 * @param name the route label in metrics
 * @param parameters the accepted query parameters
 * @param repeatable the parameters that may be repeated
 * @param open whether authentication is skipped, leaving {@link Exchange#caller()} unavailable
 * @param readsQuery whether the query is parsed or ignored
 * @param streams whether the response is an open-ended stream, which has no {@code HEAD} and is
 *     counted when it starts
 * @param bodyBytes the body size limit; if empty, the server's
 * @param endpoint the handler
 */
public record Operation(
    String name,
    Set<String> parameters,
    Set<String> repeatable,
    boolean open,
    boolean readsQuery,
    boolean streams,
    OptionalLong bodyBytes,
    Endpoint endpoint) {

  /** An operation on the log: it needs a caller and takes {@code logIdentity}. */
  public static Operation of(String name, Endpoint endpoint, String... parameters) {
    return new Operation(
        name,
        union(Set.of(parameters), "logIdentity"),
        Set.of(),
        false,
        true,
        false,
        OptionalLong.empty(),
        endpoint);
  }

  /** Returns an operation that needs no authentication. */
  public static Operation open(String name, Endpoint endpoint) {
    return new Operation(
        name, Set.of(), Set.of(), true, true, false, OptionalLong.empty(), endpoint);
  }

  /** Returns a public page operation that ignores the query, as shared links may add one. */
  public static Operation page(Endpoint endpoint) {
    return new Operation(
        "page", Set.of(), Set.of(), true, false, false, OptionalLong.empty(), endpoint);
  }

  /** Returns a copy that also accepts these repeatable parameters. */
  public Operation repeating(String... further) {
    return new Operation(
        name,
        union(parameters, further),
        union(repeatable, further),
        open,
        readsQuery,
        streams,
        bodyBytes,
        endpoint);
  }

  /** Returns a copy that also accepts this parameter. */
  public Operation taking(String parameter) {
    return new Operation(
        name,
        union(parameters, parameter),
        repeatable,
        open,
        readsQuery,
        streams,
        bodyBytes,
        endpoint);
  }

  /** Returns a copy that leaves it to {@code decorator} to call the endpoint. */
  public Operation decorated(
      BiFunction<Exchange, Endpoint, CompletableFuture<HttpResponse>> decorator) {
    Endpoint outer =
        new Endpoint() {
          @Override
          public CompletableFuture<HttpResponse> answer(Exchange exchange) {
            return decorator.apply(exchange, endpoint);
          }

          @Override
          public HttpResponse refuse(RequestHeaders request, Problem problem) {
            return endpoint.refuse(request, problem);
          }
        };
    return new Operation(name, parameters, repeatable, open, readsQuery, streams, bodyBytes, outer);
  }

  /** Returns a copy with the given body size limit. */
  public Operation withBodyBytes(long max) {
    return new Operation(
        name, parameters, repeatable, open, readsQuery, streams, OptionalLong.of(max), endpoint);
  }

  /** Returns a copy whose response is a stream. */
  public Operation streaming() {
    return new Operation(name, parameters, repeatable, open, readsQuery, true, bodyBytes, endpoint);
  }

  private static Set<String> union(Set<String> names, String... further) {
    Set<String> all = new HashSet<>(names);
    Collections.addAll(all, further);
    return Set.copyOf(all);
  }
}
