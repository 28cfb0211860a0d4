package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.varve.cli.Cli;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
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

/** Group commands against a mock of a leader at format level 4. */
class OlderLeaderTest {
  private Server node;

  @BeforeEach
  void start() throws IOException {
    node =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new MockCluster())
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
  void newFeaturesAreRefusedWithAdvice() {
    assertThat(run("group update g --attempts=2").err())
        .contains("older release", "create --update");
    assertThat(run("group create g --retry-parked=5m").err())
        .contains("requires format level 5, and the cluster is at 4");
  }

  @Test
  void skippedRangeIsAnUpperBound() {
    assertThat(run("group skip g --source=parked --up-to-version=9 --yes").lines())
        .containsExactly("g: skipped versions 2 to at most 9 of parked");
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

  private static final class MockCluster extends ClusterServiceGrpc.ClusterServiceImplBase {
    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
      respond(observer, DescribeResponse.newBuilder().setFormatLevel(4).build());
    }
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
      respond(
          observer,
          SkipEventsResponse.newBuilder().setSkipped(request.getSource().equals("parked")).build());
    }
  }
}
