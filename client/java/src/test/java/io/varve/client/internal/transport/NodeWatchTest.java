package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.RetryPolicy;
import io.varve.client.internal.append.SimulatedClient;
import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.VirtualTime;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.LogServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests node probes and failover under a simulated clock. */
class NodeWatchTest {

  private static final Metadata.Key<String> LAGGING =
      Metadata.Key.of("varve-lagging", Metadata.ASCII_STRING_MARSHALLER);

  private static final List<String> TARGETS = List.of("n:1", "n:2", "n:3");

  private final VirtualTime time = new VirtualTime(1);
  private final SimulatedNetwork wire = new SimulatedNetwork(time);
  private final Network network = new SimulatedClient("client", TARGETS, time, wire);

  /** Learns no addresses, which must not keep it from moving between its targets. */
  private final Nodes nodes =
      new Nodes(TARGETS.stream().map(Address::parse).toList(), network, false);

  private final Unary unary =
      new Unary(nodes, network, RetryPolicy.none(), new Completions(Optional.empty()));
  private final Node first = new Node(nodes.all().get(0));
  private final Node second = new Node(nodes.all().get(1));
  private final Node third = new Node(nodes.all().get(2));

  /** Answers probes at once, and reads of the head unless it is stalled. Its head is its port. */
  private final class Node {
    final Address address;
    boolean lagging;
    boolean stalled;
    int probes;

    Node(Address address) {
      this.address = address;
      wire.listen(
          address.toString(),
          (method, headers, answers) ->
              new SimulatedNetwork.Inbound() {
                @Override
                public void message(byte[] request) {
                  answer(method.endsWith("/ReadBatch"), answers);
                }

                @Override
                public void halfClosed() {}

                @Override
                public void cancelled() {}
              });
    }

    private void answer(boolean isProbe, SimulatedNetwork.Outbound answers) {
      if (isProbe) {
        probes++;
      } else if (stalled) {
        return;
      }
      Metadata headers = new Metadata();
      headers.put(LAGGING, Boolean.toString(lagging));
      answers.headers(headers);
      answers.message(
          GetHeadResponse.newBuilder().setHead(isProbe ? 0 : address.port()).build().toByteArray());
      answers.close(Status.OK, new Metadata());
    }
  }

  /** Reads the head, and returns the address of the node that answers. */
  private CompletableFuture<Address> read() {
    return unary.call(
        LogServiceGrpc.getGetHeadMethod(),
        GetHeadRequest::getDefaultInstance,
        response -> new Address("n", (int) response.getHead()),
        true,
        Duration.ofMinutes(10));
  }

  private Address servedBy() {
    CompletableFuture<Address> read = read();
    time.pass(Duration.ofSeconds(1));
    assertThat(read).isCompleted();
    return read.join();
  }

  @Test
  void idleClientSendsNoProbes() {
    assertThat(servedBy()).isEqualTo(first.address);
    first.lagging = true;

    time.pass(Duration.ofMinutes(10));

    assertThat(first.probes + second.probes + third.probes).isZero();
  }

  @Test
  void waitingReadsShareOneProbeAndMoveWithoutUsingARetry() {
    first.stalled = true;
    second.lagging = true;
    List<CompletableFuture<Address>> reads =
        IntStream.range(0, 1_000).mapToObj(i -> read()).toList();
    time.pass(Duration.ofSeconds(31));
    assertThat(List.of(first.probes, second.probes, third.probes)).containsExactly(10, 0, 0);

    first.lagging = true;
    time.pass(Duration.ofSeconds(4));

    assertThat(reads).allSatisfy(read -> assertThat(read).isCompletedWithValue(third.address));
  }

  @Test
  void callsDoNotFailOverWhileAllNodesLag() {
    List.of(first, second, third).forEach(node -> node.lagging = true);
    AtomicInteger moves = new AtomicInteger();
    nodes.watch().add(moves::incrementAndGet, first.address);

    for (int i = 0; i < 60; i++) {
      assertThat(servedBy()).isEqualTo(first.address);
    }

    assertThat(moves).hasValue(0);
    assertThat(second.probes).isBetween(15, 30);
  }

  @Test
  void readsAvoidALaggingLeaderUntilItHasCaughtUp() {
    nodes.leader(second.address);
    second.lagging = true;
    assertThat(servedBy()).isEqualTo(second.address);
    assertThat(servedBy()).isEqualTo(first.address);

    second.lagging = false;
    time.pass(Duration.ofSeconds(2));

    assertThat(List.of(servedBy(), servedBy())).endsWith(second.address);
  }

  @Test
  void failoverTriesALaggingNodeLast() {
    first.lagging = true;
    assertThat(servedBy()).isEqualTo(first.address);

    nodes.failed(nodes.any());
    assertThat(nodes.any()).isNotEqualTo(first.address);
    nodes.failed(nodes.any());
    assertThat(nodes.any()).isEqualTo(first.address);
  }
}
