package io.varve.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.ProgramRun;
import io.varve.testing.Programs;
import io.varve.testing.processes.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A Kafka broker and Connect workers from Maven's artifacts, each a process. */
final class KafkaServers implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);
  static final Path PLUGIN =
      Checkout.file(
          "client/kafka-connect/target/varve-kafka-connect-"
              + System.getProperty("varve.version")
              + ".zip");
  private static final ObjectMapper JSON = new ObjectMapper();

  final NodeProcess broker;
  final String address;
  private final Path directory;
  private final String classPath;
  private final List<NodeProcess> processes = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();

  /** Starts the broker, without waiting for it. */
  KafkaServers(Path directory) throws IOException, InterruptedException {
    this.directory = Files.createDirectories(directory);
    Path listing = directory.resolve("class-path");
    ProgramRun resolved =
        ProgramRun.of(
            Checkout.file("tests/kafka"),
            TIMEOUT,
            "mvn",
            "-B",
            "-q",
            "dependency:build-classpath",
            "-Dmdep.outputFile=" + listing);
    assertThat(resolved.exit()).as(resolved.output()).isZero();
    classPath = Files.readString(listing);

    int port = Ports.reserve();
    address = "127.0.0.1:" + port;
    String settings =
        """
        node.id=1
        process.roles=broker,controller
        log.dirs=%s
        listeners=PLAINTEXT://%s,CONTROLLER://%3$s
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@%3$s
        auto.create.topics.enable=false
        group.initial.rebalance.delay.ms=0
        offsets.topic.replication.factor=1
        offsets.topic.num.partitions=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        transaction.state.log.num.partitions=1
        """
            .formatted(directory.resolve("broker/data"), address, Ports.reserveAddress());
    String file = Files.writeString(directory.resolve("broker.properties"), settings).toString();
    Programs.run(
        java(
            "kafka.tools.StorageTool",
            "format",
            "--cluster-id=" + Uuid.randomUuid(),
            "--config",
            file));
    broker = start("broker", port, java("kafka.Kafka", file));
  }

  /** Returns the command that runs one of Kafka's classes. */
  List<String> java(String... classAndArguments) {
    return Stream.concat(
            Stream.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+PerfDisableSharedMem",
                "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-cp",
                classPath),
            Stream.of(classAndArguments))
        .toList();
  }

  NodeProcess start(String name, int port, List<String> command) {
    NodeProcess process =
        new NodeProcess(name, directory.resolve(name), command, port, 0, 0, Map.of());
    processes.add(process);
    process.start();
    return process;
  }

  /** Starts a distributed worker with the packaged plugin, and waits until it serves. */
  NodeProcess startWorker(boolean exactlyOnce) throws IOException {
    Path plugins = directory.resolve("plugins");
    if (!Files.exists(plugins)) {
      Programs.run(
          List.of(
              "env",
              "-C",
              Files.createDirectory(plugins).toString(),
              "jar",
              "xf",
              PLUGIN.toString()));
    }
    int port = Ports.reserve();
    String settings =
        """
        bootstrap.servers=%s
        listeners=http://127.0.0.1:%d
        plugin.path=%s
        exactly.once.source.support=%s
        plugin.discovery=service_load
        group.id=connect
        key.converter=org.apache.kafka.connect.storage.StringConverter
        value.converter=org.apache.kafka.connect.json.JsonConverter
        session.timeout.ms=10000
        scheduled.rebalance.max.delay.ms=0
        """
                .formatted(address, port, plugins, exactlyOnce ? "enabled" : "disabled")
            + Stream.of("config", "offset", "status")
                .map(
                    "%1$s.storage.topic=connect-%1$s\n%1$s.storage.replication.factor=1\n"
                        ::formatted)
                .collect(Collectors.joining());
    Path file = Files.writeString(directory.resolve("worker-" + port + ".properties"), settings);
    NodeProcess worker =
        start(
            "worker-" + port,
            port,
            java("org.apache.kafka.connect.cli.ConnectDistributed", file.toString()));
    awaitHealthy(worker);
    return worker;
  }

  void awaitHealthy(NodeProcess worker) {
    Eventually.holds(
        worker + " to serve",
        TIMEOUT,
        () -> {
          try {
            return send(worker, "GET", "/health", null).statusCode() == 200;
          } catch (IOException notListening) {
            return false;
          }
        },
        () -> worker.logTail(40));
  }

  HttpResponse<String> send(NodeProcess worker, String method, String path, Object body)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + worker.clientPort() + path))
            .header("Content-Type", "application/json")
            .method(
                method,
                HttpRequest.BodyPublishers.ofString(
                    body == null ? "" : JSON.writeValueAsString(body)))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a request that must succeed. A worker refuses requests during a rebalance. */
  JsonNode call(NodeProcess worker, String method, String path, Object body) throws IOException {
    List<HttpResponse<String>> responses = new ArrayList<>();
    Eventually.holds(
        method + " " + path,
        TIMEOUT,
        () -> {
          responses.add(0, send(worker, method, path, body));
          return !List.of(404, 409, 500).contains(responses.get(0).statusCode());
        },
        () -> responses.get(0).body());
    assertThat(responses.get(0).statusCode()).as(responses.get(0).body()).isLessThan(300);
    return JSON.readTree(responses.get(0).body());
  }

  @Override
  public void close() {
    for (NodeProcess process : processes) {
      process.destroy();
      System.out.println("== " + process + "\n" + process.logTail(100));
    }
  }
}
