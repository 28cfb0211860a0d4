package io.varve.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.standardwebhooks.Webhook;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.varve.cli.Cli;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/** A loopback endpoint that records requests. It gives scripted responses, and then 204. */
final class WebhookReceiver implements AutoCloseable {
  record Request(String target, Headers headers, String body, int clientPort, long nanos) {
    String id() {
      return String.valueOf(headers.getFirst("webhook-id"));
    }

    String field(String name) {
      return Cli.json(body).path(name).asString();
    }

    void verify(String secret) throws Exception {
      new Webhook(secret).verify(body, headers);
    }
  }

  final List<Request> requests = new CopyOnWriteArrayList<>();
  private final Queue<HttpHandler> script;
  private final HttpServer server;

  WebhookReceiver(HttpHandler... responses) throws IOException {
    script = new ConcurrentLinkedQueue<>(List.of(responses));
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::receive);
    server.start();
  }

  private void receive(HttpExchange exchange) throws IOException {
    requests.add(
        new Request(
            exchange.getRequestMethod() + " " + exchange.getRequestURI(),
            exchange.getRequestHeaders(),
            new String(exchange.getRequestBody().readAllBytes(), UTF_8),
            exchange.getRemoteAddress().getPort(),
            System.nanoTime()));
    Objects.requireNonNullElse(script.poll(), status(204, Map.of())).handle(exchange);
  }

  static HttpHandler status(int status, Map<String, String> headers) {
    return exchange -> {
      try (exchange) {
        headers.forEach(exchange.getResponseHeaders()::add);
        exchange.sendResponseHeaders(status, status == 204 ? -1 : 0);
        if (status != 204) {
          exchange.getResponseBody().write("confidential".getBytes(UTF_8));
        }
      }
    };
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/hook?key=confidential";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
