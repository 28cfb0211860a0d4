package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.node.NodeConfig;
import io.varve.node.VarveNode;
import io.varve.node.cluster.Joining;
import io.varve.node.cluster.MemberConfig;
import io.varve.testing.Eventually;
import io.varve.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster grows from three nodes to five, shrinks to the newest three, and has machines replaced
 * until none of the first is left, while an application uses it that was told of those only.
 */
@Tag("faults")
@Timeout(900)
class MembersReplacedTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int ROUNDS = Effort.of(1, 10);

  /** Of the three machines, those that growing and shrinking has not replaced; or all. */
  private static final int REPLACED = Effort.of(1, 3);

  /** Between two changes. */
  private static final int APPENDS = Effort.of(50, 500);

  @TempDir Path directory;

  /** Those that run, the longest member first. */
  private final Map<String, VarveNode> nodes = new LinkedHashMap<>();

  private final Queue<String> halts = new ConcurrentLinkedQueue<>();
  private int started;

  @AfterEach
  void stop() {
    nodes.values().forEach(VarveNode::close);
  }

  private static MemberConfig member(int number) {
    return new MemberConfig(
        "n" + number, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
  }

  private void start(NodeConfig config) {
    nodes.put(
        config.nodeId(),
        VarveNode.start(config, (why, cause) -> halts.add(config.nodeId() + ": " + why)));
  }

  /** Starts a new node that knows one member, and waits until it votes. */
  private void join() {
    started++;
    VarveNode known = nodes.values().iterator().next();
    Joining joining = new Joining(member(started), List.of(known.config().listen().text()));
    String id = joining.self().id();
    start(NodeConfig.of(joining, directory.resolve(id)));
    Eventually.holds(
        id + " to be ready",
        LIMIT,
        () -> nodes.get(id).ready(),
        () -> nodes.get(id).cluster().notReady() + " " + halts);
  }

  /** Removes the node that has been there longest, and stops it. */
  private void removeOldest(VarveClient client) {
    String id = nodes.keySet().iterator().next();
    client.admin().expecting(nodes.keySet()).removeMember(id);
    nodes.remove(id).close();
  }

  @Test
  void noCallFailsOrTakesLong() throws Exception {
    List<MemberConfig> founders = Stream.of(1, 2, 3).map(MembersReplacedTest::member).toList();
    started = founders.size();
    founders.forEach(
        founder -> start(NodeConfig.of(founder.id(), directory.resolve(founder.id()), founders)));
    Eventually.holds(
        "the cluster to be founded",
        LIMIT,
        () -> nodes.values().stream().allMatch(VarveNode::ready),
        halts::toString);

    try (VarveClient client =
            VarveClient.builder()
                .targets(founders.stream().map(MemberConfig::clientAddress).toList())
                .build();
        SteadyCallers callers = new SteadyCallers(client)) {
      callers.awaitMore(APPENDS);
      for (int round = 0; round < ROUNDS; round++) {
        join();
        join();
        callers.awaitMore(APPENDS);
        removeOldest(client);
        removeOldest(client);
        callers.awaitMore(APPENDS);
        for (int machine = 0; machine < REPLACED; machine++) {
          join();
          removeOldest(client);
          callers.awaitMore(APPENDS);
        }
      }
      callers.assertUndisturbed();
      assertThat(halts).isEmpty();
      assertThat(ids(client)).isEqualTo(nodes.keySet()).doesNotContain("n1", "n2", "n3");
    }
  }

  private static Set<String> ids(VarveClient client) {
    return client.describe().members().stream()
        .map(ClusterDescription.Member::id)
        .collect(Collectors.toSet());
  }
}
