package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.testing.SelfSigned;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code --tls-*} and {@code --token} against a stub node. */
@Tag("integration")
class ConnectionFlagsTest {

  @TempDir static Path directory;

  private final List<Server> servers = new ArrayList<>();
  private final List<String> authorizations = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void makeCertificates() throws Exception {
    SelfSigned.make(directory, "server", "IP:127.0.0.1");
    SelfSigned.make(directory, "client", "IP:127.0.0.1");
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Server server : servers) {
      server.shutdownNow();
      assertThat(server.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void tlsConnectionRequiresTrustedServerCertificate() throws IOException {
    String node = node(TlsServerCredentials.create(file("server.pem"), file("server.key")));

    assertThat(head(node, "--tls-ca", path("server.pem")).out()).startsWith("42  recorded");
    assertThat(headWithShortDeadline(node, "--tls-ca", path("client.pem")).exit()).isEqualTo(4);
    assertThat(headWithShortDeadline(node).exit()).as("in the clear").isEqualTo(4);
  }

  @Test
  void mutualTlsSucceedsOnlyWithClientCertificate() throws IOException {
    String node = mutualTlsNode();
    String[] trusting = {"--tls-ca", path("server.pem")};

    assertThat(headWithShortDeadline(node, trusting).exit()).isEqualTo(4);
    assertThat(
            head(
                    node,
                    "--tls-ca",
                    path("server.pem"),
                    "--tls-cert",
                    path("client.pem"),
                    "--tls-key",
                    path("client.key"))
                .exit())
        .isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void pemFilesWithByteOrderMarkAreAccepted(String charset) throws IOException {
    String node = mutualTlsNode();
    for (String file : List.of("server.pem", "client.pem", "client.key")) {
      String text = "\ufeff" + Files.readString(directory.resolve(file));
      Files.write(directory.resolve("saved-" + file), text.getBytes(Charset.forName(charset)));
    }

    Cli.Result result =
        head(
            node,
            "--tls-ca",
            path("saved-server.pem"),
            "--tls-cert",
            path("saved-client.pem"),
            "--tls-key",
            path("saved-client.key"));

    assertThat(result.exit()).as(result.err()).isZero();
  }

  @Test
  void privateKeyAsCaFileIsRejectedWithoutStackTrace() {
    Cli.Result result = head("127.0.0.1:1", "--tls-ca", path("client.key"));

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err())
        .startsWith("varve: cannot use " + path("client.key") + " for TLS: it must be a PEM")
        .doesNotContain("\tat ");
  }

  @Test
  void missingCaFileIsUsageError() {
    Cli.Result missing = head("127.0.0.1:1", "--tls-ca", path("none.pem"));

    assertThat(missing.exit()).isEqualTo(2);
    assertThat(missing.err()).contains("cannot read " + path("none.pem"));
  }

  @Test
  void tokenFromFlagOrEnvironmentIsSentWithEveryCall() throws IOException {
    String node = node(InsecureServerCredentials.create());

    assertThat(head(node, "--token", "abc.def").exit()).isZero();
    assertThat(authorizations).isNotEmpty().containsOnly("Bearer abc.def");

    authorizations.clear();
    new Cli().with("VARVE_TOKEN", "from-the-environment").run("head", "--target", node);
    assertThat(authorizations).isNotEmpty().containsOnly("Bearer from-the-environment");

    authorizations.clear();
    assertThat(head(node).exit()).isZero();
    assertThat(authorizations).isNotEmpty().containsOnly("none");
  }

  @Test
  void malformedTokenIsUsageErrorAndNotEchoed() {
    Cli.Result result = head("127.0.0.1:1", "--token", "se cret\n");

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("--token: ").doesNotContain("cret");
  }

  private static Cli.Result head(String node, String... more) {
    return headWithin("60", node, more);
  }

  /** Runs {@code head} with a short deadline, for calls that are expected to time out. */
  private static Cli.Result headWithShortDeadline(String node, String... more) {
    return headWithin("1", node, more);
  }

  private static Cli.Result headWithin(String deadline, String node, String... more) {
    List<String> arguments = new ArrayList<>(List.of("head", "--target", node));
    arguments.addAll(List.of("--deadline", deadline));
    arguments.addAll(List.of(more));
    return new Cli().run(arguments.toArray(String[]::new));
  }

  private String mutualTlsNode() throws IOException {
    return node(
        TlsServerCredentials.newBuilder()
            .keyManager(file("server.pem"), file("server.key"))
            .trustManager(file("client.pem"))
            .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
            .build());
  }

  private String node(ServerCredentials credentials) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), credentials)
            .intercept(new Looking(authorizations))
            .addService(
                new LogServiceGrpc.LogServiceImplBase() {
                  @Override
                  public void getHead(
                      GetHeadRequest request, StreamObserver<GetHeadResponse> answer) {
                    answer.onNext(
                        GetHeadResponse.newBuilder()
                            .setLogIdentity(ByteString.copyFrom(new byte[16]))
                            .setHead(42)
                            .setRecorded(
                                com.google.protobuf.Timestamp.newBuilder()
                                    .setSeconds(1_800_000_000))
                            .build());
                    answer.onCompleted();
                  }
                })
            .build()
            .start();
    servers.add(server);
    return "127.0.0.1:" + server.getPort();
  }

  /** Records each call's authorization header. */
  private record Looking(List<String> authorizations) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      authorizations.add(
          Optional.ofNullable(
                  headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER)))
              .orElse("none"));
      return next.startCall(call, headers);
    }
  }

  private static java.io.File file(String name) {
    return directory.resolve(name).toFile();
  }

  private static String path(String name) {
    return directory.resolve(name).toString();
  }
}
