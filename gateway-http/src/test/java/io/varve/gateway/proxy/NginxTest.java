package io.varve.gateway.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testkit.EmbeddedVarve;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the gateway behind Debian's nginx, with response buffering on (the default). */
@Timeout(120)
@Tag("system")
class NginxTest {
  private static final String SOURCE = "canvas/main";
  private static final int EVENTS = 100;

  @TempDir Path directory;

  private EmbeddedVarve varve;
  private Gateway gateway;
  private Proxy nginx;
  private int port;

  @BeforeEach
  void start() throws Exception {
    varve = EmbeddedVarve.start();
    gateway =
        Gateway.start(
            GatewayConfig.of(List.of(varve.target()), IdentityOptions.open()).toBuilder()
                .deadline(Duration.ofSeconds(20))
                .build());
    nginx =
        Proxy.nginx(
            directory,
            gateway.port(),
            "gzip on; gzip_min_length 1; gzip_proxied any; gzip_types application/json;");
    port = nginx.port();
  }

  @AfterEach
  void stop() throws Exception {
    if (nginx != null) {
      nginx.close();
    }
    if (gateway != null) {
      gateway.close();
    }
    if (varve != null) {
      varve.close();
    }
  }

  /** Appends each event only after the previous one arrives, so buffering would block the test. */
  @Test
  void streamEventsAreNotBufferedByNginx() throws Exception {
    List<Long> through = new ArrayList<>();
    List<Long> direct = new ArrayList<>();
    try (VarveClient client = varve.clientBuilder().build();
        Following proxied = follow(port);
        Following straight = follow(gateway.port())) {
      proxied.awaitCaughtUp();
      straight.awaitCaughtUp();
      for (int i = 1; i <= EVENTS; i++) {
        long began = System.nanoTime();
        client.append(
            NewEvent.builder(SOURCE, "Painted").key("k").data("{\"n\":" + i + "}").build());
        straight.awaitEvent(i);
        direct.add(System.nanoTime() - began);
        proxied.awaitEvent(i);
        through.add(System.nanoTime() - began);
      }
    }
    System.out.printf(
        "append to delivery, %d events in lockstep: %.1f ms direct, %.1f ms through nginx (medians)%n",
        EVENTS, median(direct), median(through));
  }

  @Test
  void pushSucceedsThroughNginx() throws Exception {
    HttpResponse<String> pushed =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(at(port, "/v1/push"))
                    .header("content-type", "application/json")
                    .POST(
                        HttpRequest.BodyPublishers.ofString(
                            """
                            {"clientId":"c","bufferId":"b","events":[
                              {"clientSeq":1,"source":"canvas/main","type":"Painted","key":"k"}]}\
                            """))
                    .build(),
                HttpResponse.BodyHandlers.ofString());
    assertThat(pushed.statusCode()).as(pushed.body()).isEqualTo(200);
    assertThat(pushed.body()).contains("\"landedThrough\":1");
  }

  /** Compression makes nginx weaken a response's ETag. */
  @Test
  void etagWeakenedByNginxWorksInPreconditions() throws Exception {
    try (VarveClient client = varve.clientBuilder().build()) {
      client.append(NewEvent.builder(SOURCE, "Painted").build());
    }
    URI source = at(port, "/v1/source?source=canvas%2Fmain");

    HttpResponse<byte[]> read = send(HttpRequest.newBuilder(source));
    String tag = read.headers().firstValue("etag").orElse("");
    HttpResponse<byte[]> again = send(HttpRequest.newBuilder(source).header("if-none-match", tag));
    HttpRequest.Builder append =
        HttpRequest.newBuilder(at(port, "/v1/events?source=canvas%2Fmain"))
            .header("content-type", "application/json")
            .header("if-match", tag)
            .POST(HttpRequest.BodyPublishers.ofString("{\"events\":[{\"type\":\"Painted\"}]}"));
    HttpResponse<byte[]> appended = send(append);
    HttpResponse<byte[]> late = send(append);

    assertThat(read.headers().firstValue("content-encoding")).contains("gzip");
    assertThat(tag).isEqualTo("W/\"1\"");
    assertThat(again.statusCode()).isEqualTo(304);
    assertThat(appended.statusCode()).isEqualTo(200);
    assertThat(late.statusCode()).isEqualTo(412);
  }

  private static HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            request.header("accept-encoding", "gzip").build(),
            HttpResponse.BodyHandlers.ofByteArray());
  }

  private static double median(List<Long> nanos) {
    Collections.sort(nanos);
    return nanos.get(nanos.size() / 2) / 1e6;
  }

  private static URI at(int port, String path) {
    return URI.create("http://127.0.0.1:" + port + path);
  }

  private static Following follow(int port) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(at(port, "/v1/stream?source=canvas%2Fmain&after=0"))
            .timeout(Duration.ofSeconds(60))
            .build();
    HttpResponse<InputStream> response =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .build()
            .send(request, HttpResponse.BodyHandlers.ofInputStream());
    assertThat(response.statusCode()).isEqualTo(200);
    return new Following(
        new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8)));
  }

  /** Reads an SSE stream line by line. */
  private record Following(BufferedReader lines) implements AutoCloseable {

    void awaitCaughtUp() throws IOException {
      await("event: caught-up");
    }

    void awaitEvent(int number) throws IOException {
      await("\"data\":{\"n\":" + number + "}");
    }

    private void await(String text) throws IOException {
      String line = lines.readLine();
      while (line != null && !line.contains(text)) {
        line = lines.readLine();
      }
      assertThat(line).as("the stream ended before " + text).isNotNull();
    }

    @Override
    public void close() throws IOException {
      lines.close();
    }
  }
}
