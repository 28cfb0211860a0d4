package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.doctor.ClusterDiagnosis;
import io.varve.config.MemoryBudget;
import io.varve.demo.DevServer;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.endpoints.Diagnosis;
import io.varve.http.AllowedHosts;
import io.varve.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Development mode without a container. {@code DevContainerIT} covers mapped ports. */
@Tag("integration")
class DevServerTest {
  @TempDir private Path directory;

  private final DevServer.Ports ports = freePorts();
  private final Cli cli = new Cli().with("VARVE_TARGET", "127.0.0.1:" + ports.grpc());

  private static DevServer.Ports freePorts() {
    return new DevServer.Ports(Ports.reserveRange(3), Ports.reserve());
  }

  private DevServer start(DevServer.Ports at) throws InterruptedException {
    return start(at, ClusterDiagnosis::of);
  }

  private DevServer start(DevServer.Ports at, Function<GatewayConfig, Diagnosis> diagnosis)
      throws InterruptedException {
    return DevServer.start(
        directory.resolve("data"),
        "127.0.0.1",
        new AllowedHosts(Set.of("dev.example")),
        at,
        MemoryBudget.embedded(),
        diagnosis);
  }

  private static HttpResponse<String> get(int port, String path) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://127.0.0.1:" + port + path);
      return http.sendAsync(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).join();
    }
  }

  @Test
  @SuppressWarnings("try")
  void nodeIsReadyOnlyWithItsGateway() throws Exception {
    List<HttpResponse<String>> beforeTheGateway = new ArrayList<>();
    try (var _ =
        start(
            ports,
            config -> {
              beforeTheGateway.add(get(ports.admin(), "/ready"));
              return Diagnosis.NONE;
            })) {
      assertThat(beforeTheGateway.getFirst().statusCode()).isEqualTo(503);
      assertThat(beforeTheGateway.getFirst().body()).contains("its gateway is starting");
      assertThat(get(ports.admin(), "/ready").statusCode()).isEqualTo(200);
      assertThat(get(ports.http(), "/ready").statusCode()).isEqualTo(200);
    }
  }

  @Test
  @SuppressWarnings("try")
  void dataOpensOnOtherPorts() throws Exception {
    DevServer.Ports earlier = freePorts();
    try (var _ = start(earlier)) {
      new Cli()
          .with("VARVE_TARGET", "127.0.0.1:" + earlier.grpc())
          .run("append", "--source", "a", "--type", "Kept", "--json")
          .done();
    }
    try (var _ = start(ports)) {
      succeeds("append", "--source", "a", "--type", "Added");
      assertThat(succeeds("read")).contains("Kept", "Added");
      succeeds("doctor");
    }
  }

  @Test
  @SuppressWarnings("try")
  void portInUseIsNamedWithItsFlag() throws IOException {
    for (int port : List.of(ports.grpc(), ports.grpc() + 1, ports.admin(), ports.http())) {
      try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        Cli.Result result =
            new Cli()
                .run(
                    "dev",
                    "--data=" + directory,
                    "--grpc-port=" + ports.grpc(),
                    "--http-port=" + ports.http());

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err())
            .contains(
                "port " + port + " is in use",
                port == ports.http() ? "--http-port" : "--grpc-port");
      }
    }
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--grpc-port=0", "--grpc-port=65534", "--http-port=4522"})
  void impossiblePortIsRefused(String flag) {
    Cli.Result result = new Cli().run("dev", flag);

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains(flag.substring(0, flag.indexOf('=')) + " must be 1 to");
  }

  @Test
  @SuppressWarnings("try")
  void commandsWorkWithoutAnAdvertisedAddress() throws Exception {
    try (var _ = start(ports)) {
      succeeds("append", "--source", "account/1", "--type", "Opened");

      assertThat(succeeds("cluster", "describe", "--json")).contains("\"clientAddress\":\"\"");
      succeeds("doctor");
      succeeds("backup", directory.resolve("backups").toString());
      assertThat(succeeds("verify", "--json")).contains("\"outcome\":\"equal\"");
      succeeds("bench append --subscribers 1 --rate 50 --warmup 0 --seconds 1".split(" "));
      assertThat(get(ports.http(), "/console/").statusCode()).isEqualTo(200);
      assertThatThrownBy(() -> start(freePorts())).hasMessageContaining("data");
    }
  }

  @Test
  @SuppressWarnings("try")
  void httpPortsServeOnlyLocalAndListedNames() throws Exception {
    try (var _ = start(ports)) {
      for (int port : new int[] {ports.http(), ports.admin()}) {
        assertThat(live(port, "site.example")).startsWith("HTTP/1.1 403 ");
        assertThat(live(port, "varve")).startsWith("HTTP/1.1 200 ");
        assertThat(live(port, "dev.example")).startsWith("HTTP/1.1 200 ");
      }
      assertThat(live(ports.http(), "dev.example"))
          .contains("access-control-allow-origin: http://dev.example:5173");
    }
  }

  /** Sends the request of a page on another port of the host. */
  private static String live(int port, String host) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String request =
          "GET /live HTTP/1.1\r\nHost: %1$s\r\nOrigin: http://%1$s:5173\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.formatted(host).getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void otherHostsAreRefused() {
    Cli.Result result = new Cli().with("VARVE_DEV_HOST", "example.invalid").run("dev");

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("VARVE_DEV_HOST must be 127.0.0.1 or 0.0.0.0");
  }

  private String succeeds(String... arguments) {
    Cli.Result result = cli.run(arguments);
    assertThat(result.exit()).as(result.out() + result.err()).isZero();
    return result.out();
  }
}
