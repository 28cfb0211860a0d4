package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // It uses up all ports, also those that other tests have been given.
class FreePortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void returnsDistinctBindablePorts() throws IOException {
    Set<Integer> given = new HashSet<>();
    for (int i = 0; i < 500; i++) {
      int port = FreePorts.next();
      assertThat(port).isBetween(12_001, 31_999);
      assertThat(given.add(port)).as("a port given twice: %s", port).isTrue();
      try (ServerSocket socket = new ServerSocket(port, 1, LOOPBACK)) {
        assertThat(socket.isBound()).isTrue();
      }
    }
  }

  /** A child process briefly inherits the probe socket, which must not block the port. */
  @Test
  void portIsBindableWhileAnotherThreadSpawnsProcesses() throws IOException {
    CompletableFuture<Void> programs =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 300).forEach(i -> Programs.run(List.of("true"))));

    while (!programs.isDone()) {
      try (Socket server = new Socket()) {
        server.setReuseAddress(true);
        server.bind(new InetSocketAddress(LOOPBACK, FreePorts.next()));
      }
    }

    assertThat(programs).isCompleted();
  }

  @Test
  void skipsPortsInUse() throws IOException {
    int port = FreePorts.next();
    if (port % 100 == 99) {
      port = FreePorts.next(); // not the last of a block
    }
    try (ServerSocket next = new ServerSocket(port + 1, 1, LOOPBACK)) {
      assertThat(FreePorts.next()).isNotIn(port, next.getLocalPort());
    }
  }
}
