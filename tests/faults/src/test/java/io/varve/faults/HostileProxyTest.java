package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.varve.faults.HostileProxy.Fate;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks each fault from both the client's and the server's side. */
class HostileProxyTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long SEED = 7;
  private static final String ANSWER = "the answer";

  private final List<String> arrived = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private HttpServer server;
  private HostileProxy proxy;
  private volatile Fate fate = Fate.FORWARDED;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::answer);
    server.start();
    proxy =
        new HostileProxy(
            server.getAddress()::getPort, new SplittableRandom(SEED), (method, path) -> fate);
  }

  @AfterEach
  void close() {
    proxy.close();
    server.stop(0);
    threads.shutdownNow();
  }

  private void answer(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    arrived.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + body);
    boolean stream = exchange.getRequestURI().getPath().equals("/v1/stream");
    exchange.sendResponseHeaders(200, stream ? 0 : ANSWER.length());
    try (OutputStream out = exchange.getResponseBody()) {
      out.write(ANSWER.getBytes(StandardCharsets.UTF_8));
      if (stream) {
        // Ends when the connection closes.
        while (true) {
          out.write(new byte[1_000]);
        }
      }
    }
  }

  @Test
  void forwardsRequestAndResponseOnce() throws IOException {
    assertThat(post()).startsWith("HTTP/1.1 200").endsWith(ANSWER);
    assertThat(arrived).containsExactly("POST /v1/push hello");
    assertThat(proxy.count(Fate.FORWARDED)).isEqualTo(1);
  }

  @Test
  void forwardsChunkedBody() throws IOException {
    String request =
        """
        POST /v1/push HTTP/1.1
        Host: x
        Transfer-Encoding: chunked

        2
        he
        3;x=y
        llo
        0

        """
            .replace("\n", "\r\n");
    assertThat(roundTrip(request, LIMIT)).endsWith(ANSWER);
    assertThat(arrived).containsExactly("POST /v1/push hello");
  }

  @Test
  void dropsRequest() {
    fate = Fate.LOST_REQUEST;
    assertThatThrownBy(this::post).isInstanceOf(IOException.class);
    assertThat(arrived).isEmpty();
  }

  @Test
  void dropsResponse() {
    fate = Fate.LOST_ANSWER;
    assertThatThrownBy(this::post).isInstanceOf(IOException.class);
    assertThat(arrived).hasSize(1);
  }

  @Test
  void truncatesResponse() throws IOException {
    fate = Fate.CUT_ANSWER;
    try (Socket socket = send("GET /v1/head HTTP/1.1\r\nHost: x\r\n\r\n", LIMIT)) {
      StringBuilder read = new StringBuilder();
      assertThatThrownBy(() -> readInto(read, socket)).isInstanceOf(IOException.class);
      assertThat(read.toString()).doesNotEndWith(ANSWER);
    }
    assertThat(arrived).hasSize(1);
  }

  @Test
  void withholdsResponseUntilClientTimesOut() {
    fate = Fate.SILENT;
    assertThatThrownBy(() -> roundTrip(pushRequest(), Duration.ofMillis(300)))
        .isInstanceOf(SocketTimeoutException.class);
    assertThat(arrived).hasSizeLessThanOrEqualTo(1);
  }

  @Test
  void delaysRequest() throws IOException {
    fate = Fate.HELD_BACK;
    int held = 1 + new SplittableRandom(SEED).nextInt(400);
    long began = System.nanoTime();
    assertThat(post()).endsWith(ANSWER);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(held));
    assertThat(arrived).hasSize(1);
  }

  @Test
  void breaksAConnectionAndDeliversItsRequestLater() throws IOException {
    fate = Fate.ARRIVED_LATE;
    assertThatThrownBy(this::post).isInstanceOf(IOException.class);
    Eventually.holds("it to arrive", LIMIT, () -> arrived.size() == 1);
  }

  @Test
  void deliversARequestTwiceAtOnce() throws IOException {
    fate = Fate.TWICE_AT_ONCE;
    assertThat(post()).endsWith(ANSWER);
    Eventually.holds("it to arrive twice", LIMIT, () -> arrived.size() == 2);
    assertThat(arrived.get(1)).isEqualTo(arrived.get(0));
  }

  @Test
  void redeliversCompletedRequest() throws IOException {
    fate = Fate.AGAIN_LATER;
    assertThat(post()).endsWith(ANSWER);
    fate = Fate.FORWARDED;
    assertThat(roundTrip("GET /newer HTTP/1.1\r\nHost: x\r\n\r\n", LIMIT)).endsWith(ANSWER);
    Eventually.holds("it to arrive again", LIMIT, () -> arrived.size() == 3);
    assertThat(arrived.get(0)).isEqualTo("POST /v1/push hello");
    assertThat(arrived).filteredOn(arrived.get(0)::equals).hasSize(2);
  }

  @Test
  void resetsStream() throws IOException {
    fate = Fate.STREAM_CUT;
    try (Socket socket = send("GET /v1/stream HTTP/1.1\r\nHost: x\r\n\r\n", LIMIT)) {
      assertThatThrownBy(() -> readInto(new StringBuilder(), socket))
          .isInstanceOf(IOException.class)
          .isNotInstanceOf(SocketTimeoutException.class);
    }
  }

  @Tag("integration")
  @Test
  void stallsStreamWithoutClosingIt() throws IOException {
    fate = Fate.STREAM_SILENT;
    try (Socket socket = send("GET /v1/stream HTTP/1.1\r\nHost: x\r\n\r\n", LIMIT)) {
      StringBuilder read = new StringBuilder();
      read.append((char) socket.getInputStream().read());
      socket.setSoTimeout(2_000);
      assertThatThrownBy(() -> readInto(read, socket)).isInstanceOf(SocketTimeoutException.class);
      assertThat(read.toString()).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void resetsAndRefusesConnectionsWhileOffline() throws IOException {
    fate = Fate.SILENT;
    try (Socket before = send(pushRequest(), LIMIT)) {
      Eventually.holds("the request to be read", LIMIT, () -> proxy.count(Fate.SILENT) == 1);
      proxy.goOffline();
      assertThatThrownBy(() -> readInto(new StringBuilder(), before))
          .isInstanceOf(IOException.class)
          .isNotInstanceOf(SocketTimeoutException.class);
    }
    fate = Fate.FORWARDED;
    assertThatThrownBy(this::post).isInstanceOf(IOException.class);
    assertThat(proxy.count(Fate.REFUSED)).isEqualTo(1);
    proxy.goOnline();
    assertThat(post()).endsWith(ANSWER);
  }

  @Test
  void forwardsNormallyAfterFaultsAreDisabled() throws IOException {
    fate = Fate.LOST_REQUEST;
    proxy.goOffline();
    proxy.disableFaults();
    assertThat(post()).endsWith(ANSWER);
    assertThat(arrived).hasSize(1);
  }

  private String post() throws IOException {
    return roundTrip(pushRequest(), LIMIT);
  }

  private static String pushRequest() {
    return "POST /v1/push HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello";
  }

  private String roundTrip(String request, Duration silence) throws IOException {
    StringBuilder answer = new StringBuilder();
    try (Socket socket = send(request, silence)) {
      readInto(answer, socket);
    }
    return answer.toString();
  }

  /**
   * Sends a request on a new connection.
   *
   * @param silence the read timeout
   */
  private Socket send(String request, Duration silence) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
    socket.setSoTimeout((int) silence.toMillis());
    socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
    return socket;
  }

  /** Reads until EOF. A connection reset throws. */
  private static void readInto(StringBuilder read, Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    int c;
    while ((c = in.read()) >= 0) {
      read.append((char) c);
    }
  }
}
