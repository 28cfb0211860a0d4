package io.varve.client.internal.append;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.varve.client.AppendRequest;
import io.varve.client.Condition;
import io.varve.client.NewEvent;
import io.varve.client.Origin;
import io.varve.client.Share;
import io.varve.client.Timer;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.ShareMessages;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.LogServiceGrpc;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An encoded {@code AppendStreamRequest} with one or more appends.
 *
 * <p>Events and conditions are encoded once, on the caller's thread, and each attempt adds only its
 * own fields. Protobuf allows encoded fields to be concatenated.
 */
public final class AppendFrame {

  /** The {@code AppendStream} RPC with pre-encoded requests. */
  static final MethodDescriptor<AppendFrame, AppendStreamResponse> METHOD =
      LogServiceGrpc.getAppendStreamMethod().toBuilder(
              new Marshaller(), LogServiceGrpc.getAppendStreamMethod().getResponseMarshaller())
          .build();

  private static final byte[] NONE = new byte[0];

  private static final int LENGTH_DELIMITED = 2;

  /** A larger append is sent in its own frame. */
  private static final int MAX_BYTES = 256 << 10;

  private final List<Part> parts = new ArrayList<>();
  private int size;

  /** One append. Its field numbers are the same at the top level and within {@code further}. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Part(byte[] log, byte[] body, byte[] id, int timeoutMillis) {
    int size() {
      return log.length
          + delimited(body.length + id.length)
          + CodedOutputStream.computeUInt32Size(
              AppendStreamRequest.TIMEOUT_MILLIS_FIELD_NUMBER, timeoutMillis);
    }
  }

  /**
   * Puts a request together, without copying.
   *
   * @param log from {@link #encodeLog}
   * @param body from {@link #encodeBody}
   * @param id from {@link #encodeId}, {@link #encodeOrigin} or {@link #noId}
   * @param timeoutMillis how long the node may take, positive
   */
  AppendFrame(byte[] log, byte[] body, byte[] id, int timeoutMillis) {
    parts.add(new Part(log, body, id, timeoutMillis));
    size = parts.get(0).size();
  }

  /** Whether the first append is for this log. */
  boolean isFor(byte[] log) {
    return Arrays.equals(parts.get(0).log, log);
  }

  /** Adds an append to the same log or to a named one; returns false if the frame is full. */
  boolean add(byte[] log, byte[] body, byte[] id, int timeoutMillis) {
    if (parts.size() == Feature.MAX_FRAME_APPENDS || size + body.length > MAX_BYTES) {
      return false;
    }
    Part part = new Part(isFor(log) ? NONE : log, body, id, timeoutMillis);
    parts.add(part);
    size += delimited(part.size());
    return true;
  }

  /** The encoded size of a length-delimited field with a one-byte tag. */
  private static int delimited(int bytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
  }

  /** Encodes the parts that are the same for every append: the log's name and identity. */
  static byte[] encodeLog(String name, ByteString identity) {
    return AppendStreamRequest.newBuilder()
        .setLog(name)
        .setLogIdentity(identity)
        .build()
        .toByteArray();
  }

  /**
   * Encodes the fields common to all attempts, using the given conditions instead of the request's.
   *
   * @param writes false to leave out the events, timers and shares
   */
  public static byte[] encodeBody(
      AppendRequest request, boolean writes, List<Condition> conditions) {
    Append.Builder append = Append.newBuilder();
    request.recorded().ifPresent(time -> append.setRecorded(Convert.timestamp(time)));
    request.reaction().ifPresent(to -> append.setReaction(Convert.reaction(to)));
    if (writes) {
      for (NewEvent event : request.events()) {
        append.addEvents(Convert.event(event));
      }
      for (Timer timer : request.timers()) {
        append.addEvents(Convert.timer(timer));
      }
      for (Share share : request.shares()) {
        append.addEvents(ShareMessages.entry(share));
      }
    }
    for (Condition condition : conditions) {
      append.addConditions(Convert.condition(condition));
    }
    return append.build().toByteArray();
  }

  static byte[] encodeId(ByteString id, long knownPosition) {
    return Append.newBuilder()
        .setAppendId(AppendId.newBuilder().setId(id).setKnownPosition(knownPosition))
        .build()
        .toByteArray();
  }

  /** Encodes an origin, which replaces the append id. */
  static byte[] encodeOrigin(Origin origin) {
    return Append.newBuilder().setOrigin(Convert.origin(origin)).build().toByteArray();
  }

  static byte[] noId() {
    return NONE;
  }

  int size() {
    return size;
  }

  void writeTo(OutputStream to) throws IOException {
    CodedOutputStream out =
        CodedOutputStream.newInstance(to, Math.min(size, CodedOutputStream.DEFAULT_BUFFER_SIZE));

    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      if (i > 0) {
        out.writeTag(AppendStreamRequest.FURTHER_FIELD_NUMBER, LENGTH_DELIMITED);
        out.writeUInt32NoTag(part.size());
      }
      out.writeRawBytes(part.log);
      out.writeTag(AppendStreamRequest.APPEND_FIELD_NUMBER, LENGTH_DELIMITED);
      out.writeUInt32NoTag(part.body.length + part.id.length);
      out.writeRawBytes(part.body);
      out.writeRawBytes(part.id);
      out.writeUInt32(AppendStreamRequest.TIMEOUT_MILLIS_FIELD_NUMBER, part.timeoutMillis);
    }
    out.flush();
  }

  private static final class Marshaller implements MethodDescriptor.Marshaller<AppendFrame> {
    @Override
    public InputStream stream(AppendFrame frame) {
      return new Stream(frame);
    }

    @Override
    public AppendFrame parse(InputStream stream) {
      throw new UnsupportedOperationException("clients send appends, they do not receive them");
    }
  }

  /** Passes a frame to gRPC without an intermediate copy. */
  private static final class Stream extends InputStream implements Drainable, KnownLength {
    private final AppendFrame frame;
    private int remaining;
    private @Nullable ByteArrayInputStream copied;

    Stream(AppendFrame frame) {
      this.frame = frame;
      this.remaining = frame.size();
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      frame.writeTo(target);
      int drained = remaining;
      remaining = 0;
      return drained;
    }

    @Override
    public int available() {
      return copied == null ? remaining : copied.available();
    }

    // Fallback for readers that, unlike gRPC, do not use drainTo.

    private ByteArrayInputStream copied() throws IOException {
      if (copied == null) {
        ByteArrayOutputStream copy = new ByteArrayOutputStream(remaining);
        frame.writeTo(copy);
        copied = new ByteArrayInputStream(copy.toByteArray());
      }
      return copied;
    }

    @Override
    public int read() throws IOException {
      return copied().read();
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      return copied().read(to, offset, length);
    }
  }
}
