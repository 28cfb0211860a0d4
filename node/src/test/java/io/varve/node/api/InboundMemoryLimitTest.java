package io.varve.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.LocalNode;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.LogServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The limit on a real transport: 256 KiB of partial messages, and two paused streams. */
class InboundMemoryLimitTest {
  private static final int MIB = 1 << 20;
  private static final String PAUSE = "pause";

  private final AtomicLong nanos = new AtomicLong();
  private final InboundMemoryLimit limit = new InboundMemoryLimit(4 * MIB, nanos::get);
  private final Server server;
  private final ManagedChannel channel;

  InboundMemoryLimitTest() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .intercept(limit)
            .addStreamTracerFactory(limit)
            .flowControlWindow(limit.windowBytes())
            .addService(new Echo())
            .build()
            .start();
    channel = LocalNode.connect("127.0.0.1:" + server.getPort());
  }

  @AfterEach
  void stop() throws InterruptedException {
    channel.shutdownNow().awaitTermination(1, TimeUnit.MINUTES);
    server.shutdownNow().awaitTermination();
  }

  @Test
  void rejectionIsOverloadedEvenAfterHeadersWereSent() throws InterruptedException {
    Stream stream = new Stream();
    assertThat(stream.send("", 10)).isEqualTo("answered");
    unfinishedUpload();

    assertThat(stream.send("", 100 << 10)).isEqualTo("answered");
    assertThat(stream.send("", MIB)).isEqualTo("RESOURCE_EXHAUSTED with details");
  }

  @Test
  void finishedUploadFreesItsShare() throws InterruptedException {
    unfinishedUpload().inboundMessageRead(0, MIB, MIB);

    assertThat(new Stream().send("", 3 * MIB)).isEqualTo("answered");
  }

  @Test
  void stalledUploadGivesWayToANewOne() throws InterruptedException {
    unfinishedUpload();
    nanos.set(TimeUnit.SECONDS.toNanos(11));

    assertThat(new Stream().send("", MIB)).isEqualTo("answered");
  }

  @Test
  void tooManyPausedStreamsEndTheOldest() throws InterruptedException {
    Stream first = new Stream();
    Stream second = new Stream();
    assertThat(first.send(PAUSE, 10)).isEqualTo("answered");
    assertThat(second.send(PAUSE, 10)).isEqualTo("answered");

    assertThat(new Stream().send(PAUSE, 10)).isEqualTo("answered");

    assertThat(first.outcomes.take()).isEqualTo("RESOURCE_EXHAUSTED with details");
    assertThat(second.outcomes).isEmpty();
  }

  private ServerStreamTracer unfinishedUpload() {
    ServerStreamTracer upload = limit.newServerStreamTracer("", new Metadata());
    upload.inboundWireSize(MIB);
    return upload;
  }

  /** Answers each message, and then asks for the next unless it names the log {@link #PAUSE}. */
  private static final class Echo extends LogServiceGrpc.LogServiceImplBase {
    @Override
    public StreamObserver<AppendStreamRequest> appendStream(
        StreamObserver<AppendStreamResponse> responses) {
      var call = (ServerCallStreamObserver<AppendStreamResponse>) responses;
      call.disableAutoRequest();
      call.request(1);
      return new StreamObserver<>() {
        @Override
        public void onNext(AppendStreamRequest request) {
          call.onNext(AppendStreamResponse.getDefaultInstance());
          if (!request.getLog().equals(PAUSE)) {
            call.request(1);
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private final class Stream implements StreamObserver<AppendStreamResponse> {
    final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
    private final StreamObserver<AppendStreamRequest> requests =
        LogServiceGrpc.newStub(channel).appendStream(this);

    String send(String log, int bytes) throws InterruptedException {
      requests.onNext(
          AppendStreamRequest.newBuilder()
              .setLog(log)
              .setLogIdentity(ByteString.copyFrom(new byte[bytes]))
              .build());
      return outcomes.take();
    }

    @Override
    public void onNext(AppendStreamResponse response) {
      outcomes.add("answered");
    }

    @Override
    public void onError(Throwable failure) {
      Metadata trailers = Status.trailersFromThrowable(failure);
      outcomes.add(
          Status.fromThrowable(failure).getCode()
              + (trailers != null && trailers.containsKey(Statuses.DETAILS)
                  ? " with details"
                  : ""));
    }

    @Override
    public void onCompleted() {}
  }
}
