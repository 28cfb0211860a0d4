package io.varve.client.internal;

import io.grpc.MethodDescriptor;

/** Makes calls that may be repeated, and waits for their answers. */
record WaitingCalls(SharedParts shared, DefaultClusterAdmin.Waiter waiter) {
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return waiter.await(
        () ->
            shared.unary.call(
                method, () -> request, response -> response, true, shared.settings.deadline()));
  }
}
