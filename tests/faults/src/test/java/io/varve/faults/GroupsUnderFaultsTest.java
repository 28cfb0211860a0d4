package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AppendRequest;
import io.varve.client.Event;
import io.varve.client.GroupSettings;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.GroupChecker;
import io.varve.testing.GroupChecker.Item;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeBug;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import io.varve.testing.processes.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Consumers in Java and TypeScript share a group, while they and the leader are killed. */
@Tag("faults")
class GroupsUnderFaultsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int ROUNDS = TestScale.of(3, 30);
  private static final int SOURCES = 40;
  private static final String GROUP = "workers";
  private static final String REACTIONS = "reactions";

  private static Path typeScript;

  @RegisterExtension private final Clusters clusters = new Clusters();
  private final SplittableRandom random = new SplittableRandom(TestScale.seed("groups"));

  @TempDir Path directory;
  private ProcessCluster cluster;
  private VarveClient client;
  private final List<ConsumerProcess> consumers = new ArrayList<>();
  private final GroupChecker checker = new GroupChecker();

  @BeforeAll
  static void build(@TempDir Path clone) throws IOException, InterruptedException {
    typeScript = TypeScriptPackage.build(clone);
  }

  private void start(Release ofNodes) throws IOException {
    cluster = clusters.create(Options.plain());
    cluster.nodes().forEach(ofNodes::install);
    cluster.start();
    client = VarveClient.builder().target(cluster.target()).deadline(LIMIT).build();
    client.logs().create(REACTIONS);
    Duration pause = Duration.ofMillis(50);
    client
        .groups()
        .create(GROUP, GroupSettings.defaults().withAttempts(1_000).withBackoff(pause, pause));
    List<String> arguments = List.of(cluster.target(), GROUP, REACTIONS);
    consumers.add(ConsumerProcess.inJava(directory.resolve("java"), arguments));
    consumers.add(
        ConsumerProcess.inTypeScript(typeScript, directory.resolve("typescript"), arguments));
  }

  @AfterEach
  void stop() {
    consumers.forEach(ConsumerProcess::close);
    client.close();
  }

  @Test
  void sourcesStayInOrderAndReactionsCommitOnce() throws Exception {
    start(Release.THIS);
    for (int round = 0; round < ROUNDS; round++) {
      for (ConsumerProcess victim : consumers) {
        awaitBusy();
        victim.killAndStart();
      }
      awaitBusy();
      killLeader();
    }
    assertDeliveredInOrder();
    assertThat(checker.redeliveries()).as("the kills met open deliveries").isPositive();
  }

  @Tag("sample")
  @Test
  void handlersOfASourceDoNotOverlapOnTransferOrKill() throws Exception {
    start(Release.THIS);
    assertThat(overlapsThroughLeaderChanges(3, 1)).isEmpty();
  }

  @Test
  void handlersOfASourceNeverOverlapThroughLeaderChanges() throws Exception {
    start(Release.THIS);
    assertThat(overlapsThroughLeaderChanges(10, 3)).isEmpty();
  }

  @Test
  void checkFindsOverlapsIfANewLeaderForgetsOpenDeliveries() throws Exception {
    start(Release.with(NodeBug.GROUP_FORGETS_OPEN_DELIVERIES));
    assertThat(overlapsThroughLeaderChanges(10, 0)).isNotEmpty();
  }

  private List<ConsumerProcess.Edge> overlapsThroughLeaderChanges(int transfers, int kills)
      throws IOException {
    for (int change = 0; change < transfers + kills; change++) {
      awaitBusy();
      // Fewer sources than slots, so that a redelivery would find a free one.
      List<String> slow = List.of("order-a" + change, "order-b" + change, "order-c" + change);
      slow.forEach(source -> client.append(NewEvent.builder(source, "Slow").build()));
      Eventually.holds(
          "slow handlers",
          LIMIT,
          () ->
              edges().stream()
                  .map(ConsumerProcess.Edge::source)
                  .collect(Collectors.toSet())
                  .containsAll(slow));
      if (change < transfers) {
        var _ = client.admin().transferLeadership("");
      } else {
        killLeader();
      }
    }
    assertDeliveredInOrder();
    Map<String, Integer> running = new HashMap<>();
    return edges().stream()
        .filter(edge -> running.merge(edge.source(), edge.starts() ? 1 : -1, Integer::sum) > 1)
        .toList();
  }

  private List<ConsumerProcess.Edge> edges() throws IOException {
    List<ConsumerProcess.Edge> edges = new ArrayList<>();
    for (ConsumerProcess consumer : consumers) {
      edges.addAll(consumer.edges());
    }
    edges.sort(Comparator.comparingLong(ConsumerProcess.Edge::micros));
    return edges;
  }

  private void killLeader() {
    Leader old = cluster.awaitLeader(LIMIT);
    old.node().kill();
    cluster.awaitLeaderAfter(old, LIMIT);
    old.node().start();
    cluster.awaitReady();
  }

  private void assertDeliveredInOrder() throws IOException {
    Eventually.holds(
        "the group is idle", LIMIT, () -> client.groups().describe(GROUP).waiting() == 0);
    for (ConsumerProcess consumer : consumers) {
      consumer.reportTo(checker);
    }
    List<Item> events = all(client).map(one -> new Item(one.source(), one.version())).toList();
    List<Item> reactions =
        all(client.log(REACTIONS)).map(one -> new Item(one.source(), reactedTo(one))).toList();
    System.out.printf("%d events, %d delivered again%n", events.size(), checker.redeliveries());
    assertThat(checker.findings(events, reactions)).isEmpty();
    assertThat(reactions.stream().collect(Collectors.groupingBy(Item::source)).values())
        .allSatisfy(ofOne ->
            assertThat(ofOne).isSortedAccordingTo(Comparator.comparingLong(Item::version)));
  }

  /** Maintains a backlog until each consumer has new confirmed acks, and leaves a backlog. */
  private void awaitBusy() throws IOException {
    for (ConsumerProcess consumer : consumers) {
      long enough = consumer.confirmed() + 1 + random.nextInt(50);
      Eventually.holds(
          "confirmed answers",
          LIMIT,
          () -> {
            keepBacklog();
            return consumer.confirmed() >= enough;
          });
    }
    keepBacklog();
  }

  private void keepBacklog() {
    if (client.groups().describe(GROUP).waiting() < 200) {
      List<NewEvent> events =
          random
              .ints(200, 0, SOURCES)
              .mapToObj(number -> NewEvent.builder("order-" + number, "Placed").build())
              .toList();
      client.append(AppendRequest.of(events, List.of()));
    }
  }

  private static long reactedTo(Event reaction) {
    return Long.parseLong(reaction.data().toUtf8().replaceAll("\\D", ""));
  }

  private static Stream<Event> all(VarveClient log) {
    try (var events = log.read(ReadOptions.wholeLog())) {
      return events.stream().filter(event -> event.source().startsWith("order-")).toList().stream();
    }
  }
}
