package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.varve.node.Requests;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.SchemaServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Calls any of a node's client RPCs in the same way, whether unary or streaming. */
final class Rpcs {

  private Rpcs() {}

  /** A call's result. The error is the default instance if the call succeeded. */
  record Outcome(Status status, Error error) {}

  static List<MethodDescriptor<?, ?>> all() {
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    methods.addAll(LogServiceGrpc.getServiceDescriptor().getMethods());
    methods.addAll(ClusterServiceGrpc.getServiceDescriptor().getMethods());
    methods.addAll(GroupServiceGrpc.getServiceDescriptor().getMethods());
    methods.addAll(SchemaServiceGrpc.getServiceDescriptor().getMethods());
    methods.addAll(IndexServiceGrpc.getServiceDescriptor().getMethods());
    return methods;
  }

  /** An empty request of a method. */
  static Message request(MethodDescriptor<?, ?> method) {
    return (Message)
        ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller())
            .getMessagePrototype();
  }

  /** Sends one request and reads one response. */
  @SuppressWarnings("unchecked")
  static CompletableFuture<Outcome> call(
      Channel channel, MethodDescriptor<?, ?> method, Message request, long deadlineMillis) {
    return start(channel, (MethodDescriptor<Message, Message>) method, request, deadlineMillis);
  }

  /** Like {@link #call}, for any request type. */
  static <Q, A> CompletableFuture<Outcome> start(
      Channel channel, MethodDescriptor<Q, A> method, Q request, long deadlineMillis) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    ClientCall<Q, A> call =
        channel.newCall(
            method, CallOptions.DEFAULT.withDeadlineAfter(deadlineMillis, TimeUnit.MILLISECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A answer) {
            Error error =
                answer instanceof AppendStreamResponse streamed && streamed.hasError()
                    ? streamed.getError()
                    : Error.getDefaultInstance();
            outcome.complete(new Outcome(Status.OK, error));
            call.cancel("answered", null);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            StatusException ended = new StatusException(status, trailers);
            boolean detailed =
                !status.isOk()
                    && io.grpc.protobuf.StatusProto.fromThrowable(ended).getDetailsCount() == 1;
            outcome.complete(
                new Outcome(status, detailed ? Requests.error(ended) : Error.getDefaultInstance()));
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    // Request last: a response cancels the call, and a cancelled call cannot send.
    call.request(1);
    return outcome;
  }
}
