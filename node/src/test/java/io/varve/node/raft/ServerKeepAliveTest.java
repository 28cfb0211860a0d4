package io.varve.node.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.HostAndPort;
import io.varve.node.cluster.WithOwnCluster;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes a minute: the keepalive interval plus its timeout. */
@Tag("faults")
class ServerKeepAliveTest extends WithOwnCluster {

  /** The HTTP/2 client preface, which ends with an empty SETTINGS frame. */
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\4\0\0\0\0\0";

  private static final String PING_HEADER = "\0\0\10\6\0\0\0\0\0";

  @Test
  void connectionOfASilentPeerIsClosed() throws IOException {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.STEADY).start().awaitReady();
    HostAndPort address = HostAndPort.parse(cluster.config("n1").self().peerAddress());

    try (Socket peer = new Socket(address.host(), address.port())) {
      peer.setSoTimeout(90_000);
      peer.getOutputStream().write(PREFACE.getBytes(US_ASCII));

      // Returns when the server closes the connection.
      assertThat(peer.getInputStream().readAllBytes()).asString(US_ASCII).contains(PING_HEADER);
    }
  }
}
