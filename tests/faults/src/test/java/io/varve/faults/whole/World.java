package io.varve.faults.whole;

import io.varve.cli.Cli;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** What the operations of one history share: the cluster, its model, and the random choices. */
final class World implements AutoCloseable {
  static final List<String> SOURCES = List.of("person-1", "person-10", "person-2", "ledger");

  final Deployment nodes;
  final SplittableRandom random;
  final Map<String, ExpectedLog> logs = new TreeMap<>();

  /** The removals that no backup has recorded yet. */
  final Removals unrecorded = new Removals();

  /** Markers that no file may have after a purge. */
  final Set<String> destroyed = new HashSet<>();

  /** When each event type got its schema, which holds for all tenants. */
  final Map<String, Instant> schemas = new TreeMap<>();

  /** For each identity that a restore has given the cluster, the one that it was restored from. */
  final Map<String, String> restoredFrom = new HashMap<>();

  final Services services = new Services(this);

  /** The buffer of each log's device, which takes a new one after a restore. */
  String buffer = "buffer";

  VarveClient client;
  List<String> transcript = new ArrayList<>();
  private AtomicInteger names = new AtomicInteger();

  World(Deployment nodes, long seed) {
    this.nodes = nodes;
    this.random = new SplittableRandom(seed);
    nodes.start();
    client = connect(nodes.target()).build();
    logs.put("default", new ExpectedLog("default"));
  }

  /** Starts another cluster that takes part in this history. */
  World another(Deployment others) {
    World other = new World(others, random.nextLong());
    other.transcript = transcript;
    other.names = names;
    other.buffer = buffer;
    other.schemas.putAll(schemas);
    return other;
  }

  /** Replaces the client, which would refuse a log under a new identity. */
  void reconnect() {
    client.close();
    client = connect(nodes.target()).build();
  }

  static VarveClient.Builder connect(String target) {
    return VarveClient.builder().target(target).deadline(Eventually.TIMEOUT);
  }

  VarveClient client(ExpectedLog log) {
    return client.log(log.name);
  }

  <T> T pick(Collection<T> choices) {
    return List.copyOf(choices).get(random.nextInt(choices.size()));
  }

  String newName(String prefix) {
    return prefix + "-" + names.incrementAndGet();
  }

  void note(Object... words) {
    transcript.add(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  AssertionError failure(long seed, Throwable cause) {
    return new AssertionError(
        "-Dvarve.faults.seed=" + seed + " fails after:\n" + String.join("\n", transcript), cause);
  }

  Cli.Result run(String... arguments) {
    return new Cli()
        .with("VARVE_TARGET", nodes.target())
        .run(
            Stream.concat(Stream.of(arguments), Stream.of("--json", "--deadline=60"))
                .toArray(String[]::new));
  }

  /**
   * Replaces the cluster by what {@code varve restore} makes of these arguments, and returns its
   * report.
   */
  JsonNode restore(List<String> arguments) throws IOException {
    client.close();
    nodes.stop();
    Checks.stoppedStores(this);
    nodes.wipe();
    JsonNode report =
        run(Stream.concat(
                    Stream.of("restore", "--config=" + nodes.configFile()), arguments.stream())
                .toArray(String[]::new))
            .done();
    restoredFrom.put(
        report.get("logIdentity").asString(), report.get("formerLogIdentity").asString());
    run("inspect", nodes.dataDirectories().get(0).toString()).done();
    nodes.start();
    client = connect(nodes.target()).build();
    return report;
  }

  /**
   * Whether an identity of the cluster is another, or was restored from it in any number of steps.
   */
  boolean descends(String identity, String from) {
    return Stream.iterate(identity, Objects::nonNull, restoredFrom::get).anyMatch(from::equals);
  }

  static List<Event> read(VarveClient log, ReadOptions.Builder options) {
    try (EventStream events = log.read(options.tellMissing().build())) {
      return events.stream().toList();
    }
  }

  static boolean isOfApplication(Event event) {
    return !SystemSource.isBookkeeping(event.source()) && !SystemType.isSystem(event.type());
  }

  @Override
  public void close() {
    services.close();
    client.close();
  }
}
