package io.varve.gateway.web;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.Collections;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One method of one route. Immutable.
 *
 * @param name what metrics call it
 * @param parameters the query parameters it knows
 * @param repeatable those of them that may stand more than once
 * @param open whether anybody may ask; {@link Exchange#caller()} is not there then
 * @param readsQuery whether a query means anything to it; otherwise it is read over
 * @param streams whether its answer goes on for as long as the client stays. It has no {@code HEAD}
 *     then, and is counted as soon as it begins
 * @param bodyBytes the largest body; empty = what the server takes at most
 * @param endpoint what answers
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

  /** An operation that anybody may ask for. */
  public static Operation open(String name, Endpoint endpoint) {
    return new Operation(
        name, Set.of(), Set.of(), true, true, false, OptionalLong.empty(), endpoint);
  }

  /** A page that anybody may load, whatever a shared link's query says. */
  public static Operation page(Endpoint endpoint) {
    return new Operation(
        "page", Set.of(), Set.of(), true, false, false, OptionalLong.empty(), endpoint);
  }

  /** The same with further parameters, which may stand more than once. */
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

  /** The same with one more parameter. */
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

  /** The same, answered only once a step has succeeded. */
  public Operation after(Function<Exchange, CompletableFuture<Void>> step) {
    Endpoint later =
        new Endpoint() {
          @Override
          public CompletableFuture<HttpResponse> answer(Exchange exchange) {
            return step.apply(exchange).thenCompose(done -> endpoint.answer(exchange));
          }

          @Override
          public HttpResponse refuse(RequestHeaders request, Problem problem) {
            return endpoint.refuse(request, problem);
          }
        };
    return new Operation(name, parameters, repeatable, open, readsQuery, streams, bodyBytes, later);
  }

  /** The same with smaller bodies. */
  public Operation withBodyBytes(long most) {
    return new Operation(
        name, parameters, repeatable, open, readsQuery, streams, OptionalLong.of(most), endpoint);
  }

  /** The same, answered by a stream. */
  public Operation streaming() {
    return new Operation(name, parameters, repeatable, open, readsQuery, true, bodyBytes, endpoint);
  }

  private static Set<String> union(Set<String> names, String... further) {
    Set<String> all = new HashSet<>(names);
    Collections.addAll(all, further);
    return Set.copyOf(all);
  }
}
