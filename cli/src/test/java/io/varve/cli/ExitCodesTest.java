package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the exit codes that a healthy cluster does not cause. Each command's tests cover the
 * others.
 */
@Tag("integration")
class ExitCodesTest {
  private static final ByteString IDENTITY = ByteString.copyFrom(new byte[16]);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "append --source s --type T",
        "read",
        "head",
        "source s",
        "latest s",
        "import --as x",
        "export",
        "verify",
        "cluster describe",
        "cluster add n",
        "cluster remove n",
        "cluster replace n m",
        "cluster promote n",
        "cluster transfer-leader",
        "bench append --in-flight 1 --seconds 1"
      })
  void commandsExitAsUnavailableWithoutCluster(String command) {
    String nobody = Ports.reserveAddress();

    Cli.Result result =
        new Cli()
            .with("VARVE_TARGET", nobody)
            .input("{\"source\":\"s\",\"type\":\"T\"}")
            .run(("--json --deadline 0.5 " + command).split(" "));

    assertThat(result.exit()).as(result.err()).isEqualTo(4);
    assertThat(result.err()).startsWith("varve: ");
    assertThat(result.onlyJson().get("outcome").asString()).isEqualTo("error");
    assertThat(result.onlyJson().get("code").asString()).isIn("UNAVAILABLE", "DEADLINE_EXCEEDED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"head", "read"})
  void connectionErrorNamesTheAddressesTheCauseAndTheirOrigin(String command) {
    String first = Ports.reserveAddress();
    String second = Ports.reserveAddress();
    Cli cli = new Cli().with("VARVE_TARGET", first + "," + second);

    // On a busy machine, the deadline can pass before the connection is refused.
    String error =
        Eventually.value(
            () -> cli.run(command, "--deadline=1").err(),
            text -> text.contains("Connection refused"));

    assertThat(error).contains(first, second, "from VARVE_TARGET");
  }

  @Test
  void lostAppendResponseExitsAsOutcomeUnknownWithRetryHint() {
    // While the JVM loads gRPC's classes, the deadline can pass before anything is sent.
    Cli.Result result =
        Eventually.value(
            "an append that reaches the node",
            Eventually.TIMEOUT,
            ExitCodesTest::appendToSilentNode);

    assertThat(result.exit()).as(result.err()).isEqualTo(5);
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("OUTCOME_UNKNOWN");
    assertThat(result.err())
        .containsPattern("repeat the append with --append-id [-0-9a-f]{36} --known-position 42");
  }

  /** Returns the command's result, or nothing if the node did not receive the append. */
  private static Optional<Cli.Result> appendToSilentNode() {
    AtomicBoolean received = new AtomicBoolean();
    Cli.Result result = appendToStub(responses -> received.set(true), "--deadline=3");
    return received.get() ? Optional.of(result) : Optional.empty();
  }

  /** The known position defaults to 0, so the id may have left the dedup window. */
  @Test
  void fateUnknownErrorSuggestsKnownPositionFlag() {
    AppendStreamResponse fateUnknown =
        AppendStreamResponse.newBuilder()
            .setLogIdentity(IDENTITY)
            .setError(
                Error.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_FATE_UNKNOWN)
                    .setMessage("known_position is 0, older than the window"))
            .build();

    Cli.Result result =
        appendToStub(
            responses -> responses.onNext(fateUnknown),
            "--deadline=60 --append-id 6f1c1f0e-3c57-4b52-9d1e-1f0a52d6a0b1");

    assertThat(result.exit()).as(result.err()).isEqualTo(1);
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("FATE_UNKNOWN");
    assertThat(result.err()).contains("pass --known-position");
  }

  private static Cli.Result appendToStub(
      Consumer<StreamObserver<AppendStreamResponse>> onAppend, String flags) {
    Server node = node(onAppend);
    try {
      return new Cli()
          .with("VARVE_TARGET", "127.0.0.1:" + node.getPort())
          .run(("append --source s --type T --json " + flags).split(" "));
    } finally {
      node.shutdownNow();
      Eventually.holds(node::isTerminated);
    }
  }

  /** Starts a stub node that reports its head, and calls {@code onAppend} for every append. */
  private static Server node(Consumer<StreamObserver<AppendStreamResponse>> onAppend) {
    int[] port = new int[1];
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new LogServiceGrpc.LogServiceImplBase() {
                  @Override
                  public void getHead(
                      GetHeadRequest request, StreamObserver<GetHeadResponse> answer) {
                    answer.onNext(
                        GetHeadResponse.newBuilder().setLogIdentity(IDENTITY).setHead(42).build());
                    answer.onCompleted();
                  }

                  @Override
                  public StreamObserver<AppendStreamRequest> appendStream(
                      StreamObserver<AppendStreamResponse> answers) {
                    return new Answering(onAppend, answers);
                  }
                })
            .addService(
                new ClusterServiceGrpc.ClusterServiceImplBase() {
                  @Override
                  public void describe(
                      DescribeRequest request, StreamObserver<DescribeResponse> answer) {
                    answer.onNext(
                        DescribeResponse.newBuilder()
                            .setLogIdentity(IDENTITY)
                            .setNodeId("n1")
                            .setLeaderId("n1")
                            .addMembers(
                                Member.newBuilder()
                                    .setId("n1")
                                    .setClientAddress("127.0.0.1:" + port[0])
                                    .setRole(MemberRole.MEMBER_ROLE_LEADER)
                                    .setReachable(true))
                            .build());
                    answer.onCompleted();
                  }
                })
            .build();
    try {
      server.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    port[0] = server.getPort();
    return server;
  }

  private record Answering(
      Consumer<StreamObserver<AppendStreamResponse>> onAppend,
      StreamObserver<AppendStreamResponse> answers)
      implements StreamObserver<AppendStreamRequest> {
    @Override
    public void onNext(AppendStreamRequest request) {
      onAppend.accept(answers);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {
      answers.onCompleted();
    }
  }
}
