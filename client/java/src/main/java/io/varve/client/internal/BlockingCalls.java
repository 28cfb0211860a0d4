package io.varve.client.internal;

import io.grpc.MethodDescriptor;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.Unary;
import java.util.function.Supplier;

/**
 * Makes blocking calls that are safe to retry.
 *
 * @param route asked for each call, because some calls have none: see {@link #ofPrefix}
 */
record BlockingCalls(
    SharedResources shared, Supplier<Route> route, DefaultClusterAdmin.Waiter waiter) {
  BlockingCalls(SharedResources shared, Route route, DefaultClusterAdmin.Waiter waiter) {
    this(shared, () -> route, waiter);
  }

  /** Returns the calls about a log, which is looked up again. */
  BlockingCalls ofLog(String log) {
    return new BlockingCalls(shared, shared.newRoute(log), waiter);
  }

  /** Returns the calls about all logs of a prefix, which fail if there are several clusters. */
  BlockingCalls ofPrefix() {
    return new BlockingCalls(shared, () -> shared.onlyCluster(), waiter);
  }

  Unary unary() {
    return shared.unary.on(route.get());
  }

  <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return waiter.await(() ->
        unary()
            .call(method, () -> request, response -> response, true, shared.settings.deadline()));
  }
}
