package io.varve.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.groups.GroupConsumer;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SetupErrorsTest {
  @RegisterExtension static final RealNode NODE = new RealNode();

  @Test
  void missingGroupNamesTheRemedy() {
    try (GroupConsumer consumer =
        GroupConsumer.builder(NODE.client(), "missing").otherwise(delivered -> {}).start()) {
      assertThatThrownBy(consumer.done()::join).hasMessageContaining("createIfMissing");
    }
  }

  @Test
  void connectNamesTheAddressAndTheCause() {
    assertConnectFails(Ports.reserveAddress(), "Connection refused");
  }

  @Test
  void portThatSpeaksOnlyHttp1IsRecognized() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      new Thread(() -> answerInHttp1(server)).start();
      assertConnectFails("127.0.0.1:" + server.getLocalPort(), "does not speak gRPC");
    }
  }

  private static void answerInHttp1(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (IOException closed) {
        // The client or the test has finished.
      }
    }
  }

  private static void assertConnectFails(String address, String cause) {
    try (VarveClient client =
        VarveClient.builder().target(address).deadline(Duration.ofMillis(300)).build()) {
      // On a busy machine, the deadline can pass before the connection fails.
      Eventually.value(
          () -> client.connectAsync().handle((done, failure) -> String.valueOf(failure)).join(),
          message -> message.contains(address) && message.contains(cause));
    }
  }
}
