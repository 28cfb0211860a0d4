package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void reservedPortIsReusableAndRefusesConnectionsWithoutServer() throws IOException {
    int port = Ports.reserve();

    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> new Socket(LOOPBACK, port).close())
          .isInstanceOf(ConnectException.class);
      try (ServerSocket server = new ServerSocket(port, 1, LOOPBACK);
          Socket client = new Socket(LOOPBACK, port);
          Socket accepted = server.accept()) {
        assertThat(accepted.getPort()).isEqualTo(client.getLocalPort());
      }
      Ports.awaitFree(port);
    }
  }

  @Test
  void everyPortInRangeStaysReserved() throws IOException {
    int first = Ports.reserveRange(10);

    for (int port = first; port < first + 10; port++) {
      InetSocketAddress address = new InetSocketAddress(port);
      try (Socket stranger = new Socket()) {
        assertThatThrownBy(() -> stranger.bind(address)).isInstanceOf(BindException.class);
      }
    }
  }

  @Test
  void awaitFreeBlocksUntilServerCloses() throws IOException {
    int port = Ports.reserve();
    CompletableFuture<InetSocketAddress> free;
    try (ServerSocket server = new ServerSocket(port, 1, LOOPBACK)) {
      free = CompletableFuture.supplyAsync(() -> Ports.awaitFree(server.getLocalPort()));
      Eventually.throughout("the wait", Duration.ofMillis(200), () -> !free.isDone(), () -> "");
    }

    assertThat(free).succeedsWithin(Eventually.TIMEOUT);
  }
}
