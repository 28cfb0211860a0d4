package io.varve.client.internal.read;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.client.Event;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses a response, and decodes its events directly into {@link Event}. Otherwise a reader spends
 * most of its time on intermediate protobuf objects. Not thread-safe.
 */
final class EventResponses {

  /** Parses the message or field at the current offset. */
  interface Parser<T> {
    T parse(EventResponses in) throws IOException;
  }

  private final byte[] bytes;
  private final CodedInputStream in;
  private final EventDecoder decoder;

  EventResponses(byte[] bytes) {
    this.bytes = bytes;
    this.in = CodedInputStream.newInstance(bytes);
    this.decoder = new EventDecoder(bytes, in);
  }

  /** The same RPC, with its responses parsed by {@code parser}. */
  static <Q, T> MethodDescriptor<Q, T> method(MethodDescriptor<Q, ?> method, Parser<T> parser) {
    return method.toBuilder(method.getRequestMarshaller(), new Marshaller<>(parser)).build();
  }

  /** Returns the events in a field of the current message, and merges the rest into an envelope. */
  List<Event> events(int field, MessageLite.Builder envelope) throws IOException {
    return values(field, envelope, any -> decoder.next());
  }

  /** Like {@link #events}, for a field of other messages. */
  <T> List<T> messages(int field, MessageLite.Builder envelope, Parser<T> parser)
      throws IOException {
    return values(
        field,
        envelope,
        any -> {
          int outerLimit = in.pushLimit(in.readRawVarint32());
          T message = parser.parse(this);
          in.popLimit(outerLimit);
          return message;
        });
  }

  private <T> List<T> values(int field, MessageLite.Builder envelope, Parser<T> parser)
      throws IOException {
    List<T> values = new ArrayList<>();
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      if (tag == (field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
        values.add(parser.parse(this));
      } else {
        in.skipField(tag);
        envelope.mergeFrom(bytes, start, in.getTotalBytesRead() - start);
      }
    }
    return values;
  }

  private record Marshaller<T>(Parser<T> parser) implements MethodDescriptor.Marshaller<T> {
    @Override
    public InputStream stream(T message) {
      throw new UnsupportedOperationException("clients receive events, they do not send them");
    }

    @Override
    public T parse(InputStream stream) {
      try {
        if (!(stream instanceof KnownLength)) {
          return parser.parse(new EventResponses(stream.readAllBytes()));
        }
        byte[] bytes = new byte[stream.available()];
        new DataInputStream(stream).readFully(bytes);
        return parser.parse(new EventResponses(bytes));
      } catch (IOException e) {
        throw Status.INTERNAL
            .withDescription("a response is malformed")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }
}
