package io.varve.client.internal;

import io.grpc.MethodDescriptor;

/** Makes blocking calls that are safe to retry. */
record BlockingCalls(SharedResources shared, DefaultClusterAdmin.Waiter waiter) {
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return waiter.await(
        () ->
            shared.unary.call(
                method, () -> request, response -> response, true, shared.settings.deadline()));
  }
}
