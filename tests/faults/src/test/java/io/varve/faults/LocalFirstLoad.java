package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.faults.LocalFirstChecker.Committed;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** Local-first clients that append through a dedicated gateway until stopped. */
final class LocalFirstLoad implements AutoCloseable {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final String SOURCE = "canvas/shared";
  private static final JavaLocalClient.Settings SETTINGS =
      new JavaLocalClient.Settings(
          SOURCE,
          10,
          50,
          Duration.ofSeconds(5),
          Duration.ofSeconds(5),
          new RetryPolicy(Duration.ofMillis(100), Duration.ofSeconds(1), 2.0, Integer.MAX_VALUE));

  private final ProcessCluster cluster;
  private final NodeProcess gateway;
  private final List<JavaLocalClient> clients = new ArrayList<>();
  private final List<CompletableFuture<Integer>> appending = new ArrayList<>();
  private final AtomicBoolean over = new AtomicBoolean();

  /** Starts at once. */
  LocalFirstLoad(ProcessCluster cluster, int count, SplittableRandom random) throws IOException {
    this.cluster = cluster;
    Path home = Files.createDirectories(cluster.directory().resolve("gateway"));
    int port = Ports.reserve();
    Path config =
        Files.writeString(
            home.resolve("gateway.yaml"),
            """
            listen: 127.0.0.1:%d
            targets: %s
            streams: {heartbeat: 1s}
            identity:
              signingKeys: %s
              createSigningKeys: true
              selfRegistration: true
              read: '*'
              append: canvas/
              appendTypes: '*'
              appendTags: '*'
            """
                .formatted(port, cluster.target(), home.resolve("keys.json")));
    this.gateway =
        new NodeProcess(
            "gateway",
            home,
            ProcessCluster.varve(
                List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
                "gateway",
                "--config",
                config.toString()),
            port,
            0,
            0,
            Map.of());
    gateway.start();
    Eventually.holds(
        "the gateway to listen",
        LIMIT,
        () -> gateway.logContainsSinceStart("ready http="),
        () -> gateway.logTail(80));
    for (int i = 0; i < count; i++) {
      JavaLocalClient client =
          new JavaLocalClient(
              "client-" + i,
              URI.create("http://127.0.0.1:" + port),
              home.resolve("client-" + i),
              SETTINGS,
              random.split());
      clients.add(client);
      appending.add(CompletableFuture.supplyAsync(() -> client.append(over)));
    }
  }

  /**
   * Drains the buffers, and asserts that events committed once, in order, and all clients
   * converged.
   */
  void finish() throws Exception {
    over.set(true);
    for (CompletableFuture<Integer> one : appending) {
      one.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }
    for (JavaLocalClient client : clients) {
      client.finish().get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }
    List<Committed> log = log();
    long head = log.get(log.size() - 1).position();
    Eventually.holds(
        "all to show position " + head,
        LIMIT,
        () -> clients.stream().allMatch(client -> client.isSettled(head)),
        clients::toString);
    assertThat(LocalFirstChecker.check(clients.stream().map(JavaLocalClient::report).toList(), log))
        .isEmpty();
  }

  private List<Committed> log() {
    try (VarveClient client =
            VarveClient.builder().target(cluster.target()).deadline(LIMIT).build();
        EventStream events = client.read(ReadOptions.ofSource(SOURCE))) {
      return events.stream().map(LocalFirstLoad::toCommitted).collect(Collectors.toList());
    }
  }

  private static Committed toCommitted(Event event) {
    return new Committed(
        event.position(),
        event.clientId(),
        event.bufferId(),
        event.clientSequence(),
        event.key(),
        event.data().toUtf8());
  }

  @Override
  public void close() {
    over.set(true);
    clients.forEach(JavaLocalClient::close);
    gateway.destroy();
  }
}
