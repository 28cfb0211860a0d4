package io.varve.node.api;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.varve.node.wire.Errors;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Rejects unparsable requests with INVALID_ARGUMENT. By default gRPC would log each one verbosely
 * and return UNKNOWN, which for an append means that it may have committed.
 */
final class MalformedRequestGuard {

  private MalformedRequestGuard() {}

  /** Wraps a service so that it never sees a malformed message. */
  static ServerServiceDefinition of(ServerServiceDefinition service) {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      ServerMethodDefinition<?, ?> lenient = of(method);
      methods.add(lenient);
      descriptor.addMethod(lenient.getMethodDescriptor());
    }
    ServerServiceDefinition.Builder definition =
        ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(definition::addMethod);
    return definition.build();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> of(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> strict = method.getMethodDescriptor();
    Lenient<Q> requests =
        new Lenient<>((MethodDescriptor.PrototypeMarshaller<Q>) strict.getRequestMarshaller());
    return ServerMethodDefinition.create(
        strict.toBuilder(requests, strict.getResponseMarshaller()).build(),
        (call, headers) -> {
          RefusableCall<Q, A> refusable = new RefusableCall<>(call);
          return refusable.listening(
              method.getServerCallHandler().startCall(refusable, headers),
              requests::requireWellFormed,
              () -> {});
        });
  }

  /** Returns a sentinel message, compared by identity, for unparsable input. */
  private static final class Lenient<Q> implements MethodDescriptor.PrototypeMarshaller<Q> {
    private final MethodDescriptor.PrototypeMarshaller<Q> strict;
    private final Q malformed;

    @SuppressWarnings("unchecked") // the builder has the prototype's type
    Lenient(MethodDescriptor.PrototypeMarshaller<Q> strict) {
      this.strict = strict;
      MessageLite prototype = (MessageLite) strict.getMessagePrototype();
      this.malformed = (Q) prototype.newBuilderForType().build();
    }

    @SuppressWarnings("ReferenceEquality") // the sentinel is compared by identity
    Q requireWellFormed(Q message) {
      if (message == malformed) {
        throw Statuses.of(
            Errors.invalid("", "the request cannot be parsed as this method's message type"));
      }
      return message;
    }

    @Override
    public InputStream stream(Q value) {
      return strict.stream(value);
    }

    @Override
    public Q parse(InputStream stream) {
      try {
        return strict.parse(stream);
      } catch (StatusRuntimeException e) {
        if (e.getCause() instanceof InvalidProtocolBufferException) {
          return malformed;
        }
        throw e;
      }
    }

    @Override
    public Q getMessagePrototype() {
      return strict.getMessagePrototype();
    }

    @Override
    public Class<Q> getMessageClass() {
      return strict.getMessageClass();
    }
  }
}
