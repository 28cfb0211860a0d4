package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.varve.cli.Cli;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.proto.v1.SkipEventsResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code varve group skip} against a mock, in which a source is resumed during the command. */
class GroupSkipRaceTest {
  private Server node;

  @BeforeEach
  void start() throws IOException {
    node =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new MockGroups())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    node.shutdownNow().awaitTermination();
  }

  private Cli.Result run(String command) {
    return new Cli()
        .with("VARVE_TARGET", "127.0.0.1:" + node.getPort())
        .run((command + " --deadline=60").split(" "));
  }

  @Test
  void sourceThatWasResumedMeanwhileIsNotReportedAsSkipped() {
    Cli.Result result = run("group skip g --all --yes");

    assertThat(result.lines()).containsExactly("g: skipped version 2 of parked");
    assertThat(result.err()).contains("1 source no longer parked");
    assertThat(result.exit()).isOne();
  }

  private static <T> void respond(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }

  private static final class MockGroups extends GroupServiceGrpc.GroupServiceImplBase {
    @Override
    public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> observer) {
      respond(observer, ListGroupsResponse.getDefaultInstance());
    }

    @Override
    public void describeGroup(
        DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> observer) {
      DescribeGroupResponse.Builder status = DescribeGroupResponse.newBuilder().setParkedSources(2);
      status
          .getGroupBuilder()
          .setId(ByteString.copyFrom(new byte[16]))
          .setAttempts(1)
          .setMaxBehind(9);
      status.addParkedBuilder().setSource("resumed").setVersion(1);
      status.addParkedBuilder().setSource("parked").setVersion(2);
      respond(observer, status.build());
    }

    @Override
    public void skipEvents(SkipEventsRequest request, StreamObserver<SkipEventsResponse> observer) {
      boolean parked = request.getSource().equals("parked");
      respond(
          observer,
          SkipEventsResponse.newBuilder()
              .setSkipped(parked)
              .setUpToVersion(parked ? 2 : 0)
              .build());
    }
  }
}
