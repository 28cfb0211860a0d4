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
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Consumers in Java and TypeScript share a group, while they and the leader are killed. */
@Tag("faults")
class GroupsUnderFaultsTest {
  private static final Duration LIMIT = Effort.TIMEOUT;
  private static final int ROUNDS = Effort.of(3, 30);
  private static final int SOURCES = 40;
  private static final String GROUP = "workers";
  private static final String REACTIONS = "reactions";

  @RegisterExtension private final Clusters clusters = new Clusters();
  private final SplittableRandom random = new SplittableRandom(Effort.seed("groups"));

  @Test
  void eachSourceStaysInOrderAndEachReactionLandsOnce(@TempDir Path directory) throws Exception {
    Path built = TypeScriptPackage.build(directory);
    ProcessCluster cluster = clusters.create(Options.plain()).start();
    List<String> arguments = List.of(cluster.target(), GROUP, REACTIONS);
    try (VarveClient client =
        VarveClient.builder().target(cluster.target()).deadline(LIMIT).build()) {
      client.logs().create(REACTIONS);
      Duration pause = Duration.ofMillis(50);
      client
          .groups()
          .create(GROUP, GroupSettings.defaults().withAttempts(1_000).withBackoff(pause, pause));
      GroupChecker checker = new GroupChecker();
      try (ConsumerProcess java = ConsumerProcess.inJava(directory.resolve("java"), arguments);
          ConsumerProcess typeScript =
              ConsumerProcess.inTypeScript(built, directory.resolve("typescript"), arguments)) {
        List<ConsumerProcess> both = List.of(java, typeScript);
        for (int round = 0; round < ROUNDS; round++) {
          for (ConsumerProcess victim : both) {
            awaitBusy(client, both);
            victim.killAndStart();
          }
          awaitBusy(client, both);
          Leader old = cluster.awaitLeader(LIMIT);
          old.node().kill();
          cluster.awaitLeaderAfter(old, LIMIT);
          old.node().start();
          cluster.awaitReady();
        }
        Eventually.holds(
            "the group is idle", LIMIT, () -> client.groups().describe(GROUP).waiting() == 0);
        java.tell(checker);
        typeScript.tell(checker);
      }

      List<Item> events = all(client).map(one -> new Item(one.source(), one.version())).toList();
      List<Item> reactions =
          all(client.log(REACTIONS)).map(one -> new Item(one.source(), reactedTo(one))).toList();
      System.out.printf("%d events, %d delivered again%n", events.size(), checker.redeliveries());
      assertThat(checker.redeliveries()).as("the kills met open deliveries").isPositive();
      assertThat(checker.findings(events, reactions)).isEmpty();
      assertThat(reactions.stream().collect(Collectors.groupingBy(Item::source)).values())
          .allSatisfy(
              ofOne -> assertThat(ofOne).isSortedAccordingTo(Comparator.comparing(Item::version)));
    }
  }

  /** Keeps a backlog until answers of all consumers have been confirmed, and leaves one. */
  private void awaitBusy(VarveClient client, List<ConsumerProcess> consumers) throws IOException {
    for (ConsumerProcess consumer : consumers) {
      long enough = consumer.confirmed() + 1 + random.nextInt(50);
      Eventually.holds(
          "confirmed answers",
          LIMIT,
          () -> {
            keepBacklog(client);
            return consumer.confirmed() >= enough;
          });
    }
    keepBacklog(client);
  }

  private void keepBacklog(VarveClient client) {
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
