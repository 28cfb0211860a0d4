package io.varve.client.internal.read;

import io.grpc.MethodDescriptor;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.SmallAnswer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A {@link SmallAnswer} with decoded events.
 *
 * @param envelope the answer without its page of events
 */
record BatchAnswer(SmallAnswer envelope, Optional<ReadMessage> page) {

  static final MethodDescriptor<ReadBatchRequest, List<BatchAnswer>> METHOD =
      EventResponses.method(
          LogServiceGrpc.getReadBatchMethod(),
          in ->
              in.messages(
                  ReadBatchResponse.ANSWERS_FIELD_NUMBER,
                  ReadBatchResponse.newBuilder(),
                  BatchAnswer::parse));

  private static BatchAnswer parse(EventResponses in) throws IOException {
    SmallAnswer.Builder envelope = SmallAnswer.newBuilder();
    List<ReadMessage> page =
        in.messages(SmallAnswer.EVENTS_FIELD_NUMBER, envelope, ReadMessage::parse);
    return new BatchAnswer(
        envelope.build(), page.isEmpty() ? Optional.empty() : Optional.of(page.get(0)));
  }

  boolean isAnswered() {
    return page.isPresent() || envelope.hasSource();
  }
}
