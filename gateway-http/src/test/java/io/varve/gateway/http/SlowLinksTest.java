package io.varve.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.varve.testing.Eventually;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class SlowLinksTest {

  /** A pending timeout would keep the request and its whole response on the heap. */
  @Test
  void extendedTimeoutEndsWithItsResponse() {
    var served = new AtomicReference<WeakReference<ServiceRequestContext>>();
    try (Server server =
        Server.builder()
            .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .requestTimeout(Duration.ofHours(1))
            .service(
                "/",
                new HttpService() {
                  @Override
                  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
                    SlowLinks.whileSending(context);
                    served.set(new WeakReference<>(context));
                    return HttpResponse.of(
                        HttpStatus.OK, MediaType.OCTET_STREAM, new byte[64 << 10]);
                  }

                  @Override
                  public ExchangeType exchangeType(RoutingContext routing) {
                    return ExchangeType.UNARY;
                  }
                })
            .build()) {
      server.start().join();
      var client = WebClient.of("h1c://127.0.0.1:" + server.activeLocalPort()).blocking();
      assertThat(client.get("/").content().length()).isEqualTo(64 << 10);

      Eventually.holds(
          "the request to be collected",
          Duration.ofSeconds(20),
          () -> {
            System.gc();
            return served.get().refersTo(null);
          });
    }
  }
}
