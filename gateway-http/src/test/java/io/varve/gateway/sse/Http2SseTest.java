package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;
import io.varve.gateway.TestGateway;
import java.net.SocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests' own HTTP/2 client must not cause the failures that they look for in the gateway. */
class Http2SseTest {
  /** Fewer than the 400 a minute after which an Armeria server ends a connection. */
  private static final int CUTS = 350;

  private static final int EVENTS = 200;

  @Tag("integration")
  @Test
  void closingAStreamWhileItsEventsArriveLeavesTheConnectionOpen() {
    Set<SocketAddress> connections = ConcurrentHashMap.newKeySet();
    Server server =
        Server.builder()
            .http(0)
            .service(
                "/v1/stream",
                (context, request) -> {
                  connections.add(context.remoteAddress());
                  return manyEvents();
                })
            .build();
    server.start().join();
    try (ClientFactory factory = TestGateway.clientFactory()) {
      for (int i = 0; i < CUTS; i++) {
        try (Http2Sse client = new Http2Sse(factory, server.activeLocalPort(), "")) {
          SseMessage first = client.poll().orElseThrow();
          assertThat(first.event()).as(first.data()).isEqualTo("tick");
        }
      }
    } finally {
      server.stop().join();
    }

    assertThat(connections).hasSize(1);
  }

  /** Writes each event in its own frame and leaves the stream open. */
  private static HttpResponse manyEvents() {
    HttpResponseWriter response = HttpResponse.streaming();
    response.write(ResponseHeaders.of(200));
    for (int i = 0; i < EVENTS; i++) {
      response.write(HttpData.ofUtf8("event: tick\ndata: 1\n\n"));
    }
    return response;
  }
}
