package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalProblem;
import io.varve.client.localfirst.LocalSource;
import io.varve.gateway.endpoints.Limits;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sync over a link on which a megabyte takes several times the request timeouts of the buffer
 * and the gateway.
 */
@Tag("extended")
class SlowLinkTest extends WholeGatewayTest {
  private static final int BYTES_PER_MILLI = 250;

  /** Forwards at a limited rate. Small buffers keep the sender from finishing immediately. */
  private static void forwardSlowly(Socket from, Socket to) {
    Thread thread =
        new Thread(() -> {
          byte[] part = new byte[5_000];
          try (from;
              to) {
            for (int count;
                (count = from.getInputStream().read(part)) >= 0;
                Thread.sleep(count / BYTES_PER_MILLI)) {
              to.getOutputStream().write(part, 0, count);
            }
          } catch (IOException | InterruptedException cut) {
            // One side closed the connection.
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  @Test
  void backlogWithLargeEventSyncsBothWaysOverSlowLink(@TempDir Path directory) throws Exception {
    int port =
        start(config ->
                config.limits(Limits.builder().requestTimeout(Duration.ofSeconds(2)).build()))
            .port();
    try (ServerSocket link = new ServerSocket()) {
      link.setReceiveBufferSize(16 << 10);
      link.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var _ =
          CompletableFuture.runAsync(() -> {
            try {
              while (true) {
                Socket device = link.accept();
                Socket onwards = new Socket(InetAddress.getLoopbackAddress(), port);
                forwardSlowly(device, onwards);
                forwardSlowly(onwards, device);
              }
            } catch (IOException closed) {
              // The test is over.
            }
          });
      Function<String, LocalBuffer> open =
          user ->
              LocalBuffer.builder()
                  .directory(directory)
                  .name(user)
                  .gateway(URI.create("http://127.0.0.1:" + link.getLocalPort()))
                  .requestTimeout(Duration.ofSeconds(1))
                  .open();
      try (LocalBuffer writer = open.apply("auth0|17")) {
        LocalSource<?> source = writer.source("canvas/slow");
        for (int i = 0; i < 20; i++) {
          source.append(
              source
                  .event("T")
                  .key("k" + i)
                  .data('"' + "x".repeat(i == 10 ? 900_000 : 20_000) + '"')
                  .build());
        }
        source.close();
        assertThat(writer.landed()).succeedsWithin(Duration.ofMinutes(2));
      }
      try (LocalBuffer reader = open.apply("fay@example.com")) {
        LocalSource<?> refused = reader.source("secret/x");
        var source = reader.source("canvas/slow");
        assertThat(source.caughtUp()).succeedsWithin(Eventually.TIMEOUT);
        assertThat(source.state()).hasSize(20);
        assertThat(refused.problem()).map(LocalProblem::code).contains("PERMISSION_DENIED");
        assertThat(source.problem()).isEmpty();
      }
    }
  }
}
