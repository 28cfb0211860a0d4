package io.varve.client.internal.read;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.client.Event;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@link SubscribeResponse} whose events are decoded directly into {@link Event}. Otherwise a
 * subscriber that is catching up spends most of its time on intermediate protobuf objects.
 *
 * @param envelope the response, with any batch left empty
 * @param events the batch's events
 */
record SubscribeMessage(SubscribeResponse envelope, List<Event> events) {
  /** The {@code Subscribe} RPC with this response type. */
  static final MethodDescriptor<SubscribeRequest, SubscribeMessage> METHOD =
      LogServiceGrpc.getSubscribeMethod().toBuilder(
              LogServiceGrpc.getSubscribeMethod().getRequestMarshaller(), new Marshaller())
          .build();

  private static final int BATCH =
      SubscribeResponse.BATCH_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int EVENT =
      EventBatch.EVENTS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  static SubscribeMessage parse(byte[] bytes) throws IOException {
    SubscribeResponse.Builder envelope = SubscribeResponse.newBuilder();
    List<Event> events = new ArrayList<>();
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      if (tag == BATCH) {
        envelope.setBatch(EventBatch.getDefaultInstance());
        readBatch(bytes, in, events);
      } else {
        in.skipField(tag);
        envelope.mergeFrom(bytes, start, in.getTotalBytesRead() - start);
      }
    }
    return new SubscribeMessage(envelope.build(), events);
  }

  private static void readBatch(byte[] bytes, CodedInputStream in, List<Event> events)
      throws IOException {
    EventDecoder decoder = new EventDecoder(bytes, in);
    int outerLimit = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == EVENT) {
        events.add(decoder.next());
      } else {
        in.skipField(tag);
      }
    }
    in.popLimit(outerLimit);
  }

  private static final class Marshaller implements MethodDescriptor.Marshaller<SubscribeMessage> {
    @Override
    public InputStream stream(SubscribeMessage message) {
      throw new UnsupportedOperationException("clients receive events, they do not send them");
    }

    @Override
    public SubscribeMessage parse(InputStream stream) {
      try {
        if (!(stream instanceof KnownLength)) {
          return SubscribeMessage.parse(stream.readAllBytes());
        }
        byte[] bytes = new byte[stream.available()];
        new DataInputStream(stream).readFully(bytes);
        return SubscribeMessage.parse(bytes);
      } catch (IOException e) {
        throw Status.INTERNAL
            .withDescription("a response is malformed")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }
}
