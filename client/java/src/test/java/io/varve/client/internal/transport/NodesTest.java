package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a client learns the cluster's members from response headers. */
class NodesTest {

  private final Transport transport =
      new Transport(Optional.empty(), Optional.empty(), Duration.ofSeconds(1));

  @AfterEach
  void close() {
    transport.close();
  }

  private static Address at(int port) {
    return new Address("127.0.0.1", port);
  }

  private static Metadata members(String text) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("varve-members", Metadata.ASCII_STRING_MARSHALLER), text);
    return headers;
  }

  @Test
  void knownNodesAreTargetsPlusNewestMembership() {
    Nodes nodes = new Nodes(List.of(at(1)), transport, true);

    assertThat(nodes.learn(members("2 127.0.0.1:2,127.0.0.1:3"))).isEmpty();
    assertThat(nodes.all()).containsExactlyInAnyOrder(at(1), at(2), at(3));

    // A partitioned node reports a stale membership.
    nodes.learn(members("1 127.0.0.1:1,127.0.0.1:2"));
    assertThat(nodes.all()).containsExactlyInAnyOrder(at(1), at(2), at(3));

    nodes.failed(at(1));
    nodes.failed(nodes.any());
    nodes.learn(members("3 127.0.0.1:4"));
    assertThat(nodes.all()).containsExactlyInAnyOrder(at(1), at(4));
    assertThat(nodes.any()).isIn(at(1), at(4));
  }

  @Test
  void malformedMembersHeaderIsIgnored() {
    Nodes nodes = new Nodes(List.of(at(1)), transport, true);

    for (String text : List.of("", " ", "7", "7 ", "x 127.0.0.1:2", "127.0.0.1:2", "8 nowhere")) {
      nodes.learn(members(text));
      assertThat(nodes.all()).as(text).containsExactly(at(1));
    }
  }

  @Test
  void membersHeaderIsIgnoredWhenAddressLearningIsOff() {
    Nodes nodes = new Nodes(List.of(at(1)), transport, false);

    nodes.learn(members("2 127.0.0.1:2"));

    assertThat(nodes.all()).containsExactly(at(1));
  }
}
