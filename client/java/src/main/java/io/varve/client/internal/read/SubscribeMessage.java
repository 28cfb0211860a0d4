package io.varve.client.internal.read;

import io.grpc.MethodDescriptor;
import io.varve.client.Event;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import java.io.IOException;
import java.util.List;

/**
 * A {@link SubscribeResponse} with decoded events.
 *
 * @param envelope the response, with any batch left empty
 * @param events the batch's events
 */
record SubscribeMessage(SubscribeResponse envelope, List<Event> events) {

  static final MethodDescriptor<SubscribeRequest, SubscribeMessage> METHOD =
      EventResponses.method(LogServiceGrpc.getSubscribeMethod(), SubscribeMessage::parse);

  static SubscribeMessage parse(EventResponses in) throws IOException {
    SubscribeResponse.Builder envelope = SubscribeResponse.newBuilder();
    List<List<Event>> batch =
        in.messages(
            SubscribeResponse.BATCH_FIELD_NUMBER,
            envelope,
            nested -> nested.events(EventBatch.EVENTS_FIELD_NUMBER, EventBatch.newBuilder()));
    return batch.isEmpty()
        ? new SubscribeMessage(envelope.build(), List.of())
        : new SubscribeMessage(
            envelope.setBatch(EventBatch.getDefaultInstance()).build(), batch.get(0));
  }
}
