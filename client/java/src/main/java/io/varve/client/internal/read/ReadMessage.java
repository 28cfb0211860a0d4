package io.varve.client.internal.read;

import io.grpc.MethodDescriptor;
import io.varve.client.Event;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import java.io.IOException;
import java.util.List;

/**
 * A {@link ReadResponse} with decoded events.
 *
 * @param envelope the response without its events
 */
record ReadMessage(ReadResponse envelope, List<Event> events) {

  static final MethodDescriptor<ReadRequest, ReadMessage> METHOD =
      EventResponses.method(LogServiceGrpc.getReadMethod(), ReadMessage::parse);

  static ReadMessage parse(EventResponses in) throws IOException {
    ReadResponse.Builder envelope = ReadResponse.newBuilder();
    List<Event> events = in.events(ReadResponse.EVENTS_FIELD_NUMBER, envelope);
    return new ReadMessage(envelope.build(), events);
  }
}
