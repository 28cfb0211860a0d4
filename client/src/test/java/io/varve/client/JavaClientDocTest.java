package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.SnippetPage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The snippets of {@code docs/java-client.md}: they compile, they run, and the page shows exactly
 * them ({@link SnippetPage}).
 */
class JavaClientDocTest extends ScriptedClusterTest {

  private static final Path PAGE = Path.of("..", "docs", "java-client.md");
  private static final Path SOURCE =
      Path.of("src", "test", "java", "io", "varve", "client", "JavaClientDocTest.java");

  /** For what only a real log decides. */
  @RegisterExtension static final RealNode NODE = new RealNode();

  private final List<String> printed = new ArrayList<>();

  private void print(Object what) {
    printed.add(String.valueOf(what));
  }

  @Test
  void thePageShowsExactlyTheseSnippets() throws IOException {
    SnippetPage.assertShows(PAGE, SOURCE);
  }

  @Test
  void connects() {
    String target = leader("n1").address();
    // snippet: connect
    try (VarveClient client = VarveClient.builder().target(target).build()) {
      print(client.head().position());
    }
    // end
    assertThat(printed).containsExactly("0");
  }

  @Test
  void appends() {
    VarveClient client = client(leader("n1"));
    // snippet: append
    NewEvent deposited =
        NewEvent.builder("account-17", "MoneyDeposited")
            .sourceType("Account")
            .tag("customer:42")
            .data("{\"amount\": 100}")
            .build();

    AppendResult result = client.append(deposited, ExpectedVersion.notExists("account-17"));

    if (result instanceof AppendResult.Appended appended) {
      print("committed at " + appended.firstPosition());
    } else if (result instanceof AppendResult.Conflict conflict) {
      print("conflict: " + conflict.failed());
    }
    // end
    assertThat(printed).containsExactly("committed at 1");
  }

  @Test
  void makesATransferOnce() {
    VarveClient client = NODE.client();
    client.append(NewEvent.builder("account-17", "MoneyReceived").data("{\"amount\": 9}").build());
    long version = client.version("account-17");
    List<AppendResult> results = new ArrayList<>();
    for (int time = 1; time <= 2; time++) {
      // snippet: atomic
      AppendRequest transfer =
          AppendRequest.builder()
              .event(
                  NewEvent.builder("account-17", "MoneySent")
                      .tag("transfer:9001")
                      .data("{\"amount\": 5}")
                      .build())
              .event(
                  NewEvent.builder("account-18", "MoneyReceived")
                      .tag("transfer:9001")
                      .data("{\"amount\": 5}")
                      .build())
              .expectVersion("account-17", version) // the balance is unchanged
              .scope(Filter.tags("transfer:9001"), 0) // the transfer is new
              .build();

      CompletableFuture<AppendResult> future = client.appendAsync(transfer);
      // end
      results.add(get(future));
    }
    assertThat(results.get(0).orThrow().versions()).hasSize(2);
    assertThat(results.get(1))
        .isInstanceOfSatisfying(
            AppendResult.Conflict.class, conflict -> assertThat(conflict.failed()).hasSize(2));
  }

  @Test
  void reads() {
    VarveClient client = client(leader("n1"));
    log.fill("account-17", 3);
    // snippet: read
    try (EventStream events = client.read(ReadOptions.ofSource("account-17"))) {
      for (Event event : events) {
        print(event.version() + " " + event.data().toUtf8());
      }
    }
    // end
    assertThat(printed).containsExactly("1 event 0", "2 event 1", "3 event 2");
  }

  @Test
  void readsItsOwnWrites() {
    VarveClient client = client(leader("n1"));
    // snippet: at-least
    long position =
        client.append(NewEvent.builder("s", "Happened").build()).orThrow().lastPosition();

    ReadOptions mine =
        ReadOptions.builder()
            .filter(Filter.types("Happened"))
            .consistency(ReadConsistency.atLeast(position))
            .build();
    // end
    try (EventStream events = client.read(mine)) {
      assertThat(events.stream().count()).isEqualTo(1);
    }
  }

  @Test
  void follows() {
    VarveClient client = client(leader("n1"));
    log.fill("s", 2);
    // snippet: follow
    try (SubscriptionStream items = client.follow(SubscribeOptions.wholeLog())) {
      for (SubscriptionItem item : items) {
        if (item instanceof Event event) {
          print(event.position());
        } else if (item instanceof SubscriptionItem.CaughtUp) {
          break; // live events follow
        }
      }
    }
    // end
    assertThat(printed).containsExactly("1", "2");
  }

  @Test
  void pushesABuffer() {
    VarveClient client = client(leader("n1"));
    NewEvent third = NewEvent.builder("board", "Drawn").key("4:2").data("3").build();
    NewEvent fourth = NewEvent.builder("board", "Drawn").key("4:3").data("4").build();
    client.append(
        AppendRequest.builder()
            .origin(Origin.of("device-7", "buffer-1", 1))
            .events(third, third)
            .build());
    // snippet: origin
    long next = client.originProgress("device-7", "buffer-1").nextSequence();

    AppendResult.Appended run =
        client
            .append(
                AppendRequest.builder()
                    .origin(Origin.of("device-7", "buffer-1", next)) // first sequence number
                    .events(third, fourth)
                    .build())
            .orThrow();
    print(run.originPositions()); // includes numbers committed earlier
    // end
    assertThat(printed).containsExactly("[3, 4]");
  }

  @Test
  void findsALogInAnotherCluster() {
    String first = leader("n1").address();
    FakeNode other = leader("n2");
    other.listed.put("tenant-acme", "");
    String second = other.address();
    String secondToken = "secret";
    // snippet: clusters
    ClusterOptions cluster = ClusterOptions.of(second).withToken(secondToken);
    try (VarveClient client = VarveClient.builder().target(first).otherCluster(cluster).build()) {
      print(client.log("tenant-acme").head().position());
    }
    // end
    assertThat(printed).containsExactly("0");
  }
}
