package io.varve.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.GetChainHashRequest;
import io.varve.proto.v1.GetChainHashResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.testing.Ports;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
@Tag("integration")
class VerifyCommandTest {
  private static final ByteString IDENTITY = ByteString.copyFrom(new byte[16]);

  private final List<Server> servers = new ArrayList<>();

  @AfterEach
  void stop() throws InterruptedException {
    for (Server server : servers) {
      server.shutdownNow();
      assertThat(server.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void healthyNodesAreEqual(Cli cli, TestCluster cluster) {
    cli.run("append", "--source", "verify-" + UUID.randomUUID(), "--type", "T");

    Cli.Result result = cli.run("verify", "--json");

    assertThat(result.exit()).as(result.toString()).isZero();
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("equal");
    assertThat(answer.get("position").asLong()).isPositive();
    assertThat(answer.get("nodes"))
        .hasSize(3)
        .allMatch(node -> node.get("chainHash").asString().matches("[0-9a-f]{64}"));
    assertThat(answer.get("nodes").findValuesAsString("chainHash").stream().distinct()).hasSize(1);
    assertThat(cli.run("verify", "--nodes", cluster.target()).out())
        .contains("equal: all 3 nodes hold the same history up to ");
  }

  @Test
  void findsFirstDifferingPosition() throws IOException {
    String nodes = node("n1", 2_000, 778) + "," + node("n2", 1_500, 0) + "," + node("n3", 1_800, 0);

    Cli.Result result = new Cli().run("verify", "--json", "--nodes", nodes);

    assertThat(result.exit()).isEqualTo(1);
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("different");
    assertThat(answer.get("position").asLong()).isEqualTo(1_500);
    assertThat(answer.get("equalUpTo").asLong()).isEqualTo(777);
    assertThat(answer.get("firstDifference").asLong()).isEqualTo(778);
    assertThat(new Cli().run("verify", "--nodes", nodes).out())
        .contains("DIFFERENT: equal up to position 777, first difference at position 778");
  }

  @Test
  void differenceBeyondCommonHeadIsReportedAsIncomplete() throws IOException {
    String nodes = node("n1", 2_000, 1_501) + "," + node("n2", 1_500, 0);

    Cli.Result result = new Cli().run("verify", "--json", "--nodes", nodes);

    assertThat(result.exit()).isEqualTo(4);
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("incomplete");
    assertThat(answer.get("position").asLong()).isEqualTo(1_500);
    assertThat(answer.get("nodes").get(0).has("behind")).isFalse();
    assertThat(answer.get("nodes").get(1).get("behind").asLong()).isEqualTo(500);
    assertThat(new Cli().run("verify", "--nodes", nodes).out())
        .contains("2 of 2 nodes could be queried, and they are equal up to 1500")
        .contains("BEHIND: node n2 lacks 500 of the events up to position 2000");
  }

  @Test
  void nodeThatCatchesUpDuringVerifyIsEqual() throws IOException {
    String nodes = node("n1", 12, 0) + "," + node("n2", 10, 0, true);

    Cli.Result result = new Cli().run("verify", "--json", "--nodes", nodes);

    assertThat(result.exit()).as(result.toString()).isZero();
    assertThat(result.onlyJson().get("position").asLong()).isEqualTo(12);
  }

  @Test
  void findsDifferenceAtFirstPosition() throws IOException {
    String nodes = node("n1", 1, 1) + "," + node("n2", 5, 0);

    assertThat(new Cli().run("verify", "--nodes", nodes).out())
        .contains("equal up to position 0, first difference at position 1");
  }

  @Test
  void unreachableNodeMakesResultIncomplete() throws IOException {
    String gone = Ports.reserveAddress();
    String nodes = node("n1", 10, 0) + "," + gone + "," + node("n3", 12, 0);

    Cli.Result result = new Cli().run("verify", "--json", "--deadline", "5", "--nodes", nodes);

    assertThat(result.exit()).isEqualTo(4);
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("incomplete");
    assertThat(answer.get("nodes").get(1).get("address").asString()).isEqualTo(gone);
    assertThat(answer.get("nodes").get(1).get("error").asString()).isNotEmpty();
    assertThat(new Cli().run("verify", "--deadline", "5", "--nodes", nodes).out())
        .contains("incomplete: 2 of 3 nodes could be queried, and they are equal up to 10");
  }

  @Test
  void emptyNodeIsReportedAsBehind() throws IOException {
    String nodes = node("n1", 10, 0) + "," + node("n2", 0, 0);

    Cli.Result result = new Cli().run("verify", "--nodes", nodes);

    assertThat(result.exit()).isEqualTo(4);
    assertThat(result.out()).contains("BEHIND: node n2 lacks 10 of the events up to position 10");
  }

  @Test
  void duplicateNodeOrMalformedAddressIsRejected() throws IOException {
    Cli.Result result =
        new Cli().run("verify", "--nodes", node("n1", 1, 0) + "," + node("n1", 1, 0));

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("two of the addresses lead to node n1");
    assertThat(new Cli().run("verify", "--nodes", "nonsense").exit()).isEqualTo(2);
  }

  /** Starts a stub node whose history diverges at {@code differsFrom}, or never if that is 0. */
  private String node(String id, long head, long differsFrom) throws IOException {
    return node(id, head, differsFrom, false);
  }

  /** Starts a stub node that, if {@code catchesUp}, advances its head to any requested position. */
  private String node(String id, long firstHead, long differsFrom, boolean catchesUp)
      throws IOException {
    AtomicLong head = new AtomicLong(firstHead);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new ClusterServiceGrpc.ClusterServiceImplBase() {
                  @Override
                  public void describe(
                      DescribeRequest request, StreamObserver<DescribeResponse> answer) {
                    answer.onNext(
                        DescribeResponse.newBuilder()
                            .setClusterId(IDENTITY)
                            .setLogIdentity(IDENTITY)
                            .setNodeId(id)
                            .build());
                    answer.onCompleted();
                  }
                })
            .addService(
                new LogServiceGrpc.LogServiceImplBase() {
                  @Override
                  public void getChainHash(
                      GetChainHashRequest request, StreamObserver<GetChainHashResponse> answer) {
                    long position = request.getPosition() == 0 ? head.get() : request.getPosition();
                    if (catchesUp) {
                      head.accumulateAndGet(position, Math::max);
                    }
                    if (position > head.get()) {
                      // An empty node makes the command wait until its deadline. The others fail
                      // fast, to save time.
                      Status status =
                          firstHead == 0 ? Status.DEADLINE_EXCEEDED : Status.OUT_OF_RANGE;
                      answer.onError(status.asRuntimeException());
                      return;
                    }
                    boolean differs = differsFrom != 0 && position >= differsFrom;
                    answer.onNext(
                        GetChainHashResponse.newBuilder()
                            .setLogIdentity(IDENTITY)
                            .setPosition(position)
                            .setChainHash(hash(position, differs))
                            .setNodeId(id)
                            .build());
                    answer.onCompleted();
                  }
                })
            .build()
            .start();
    servers.add(server);
    return "127.0.0.1:" + server.getPort();
  }

  private static ByteString hash(long position, boolean differs) {
    byte[] hash = new byte[32];
    hash[0] = (byte) (differs ? 1 : 0);
    hash[30] = (byte) (position >> 8);
    hash[31] = (byte) position;
    return ByteString.copyFrom(hash);
  }
}
