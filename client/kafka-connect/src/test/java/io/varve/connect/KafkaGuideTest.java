package io.varve.connect;

import static io.varve.connect.KafkaServers.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CliNodes;
import io.varve.cli.Varve;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Manual;
import io.varve.testing.Ports;
import io.varve.testing.ProgramRun;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Runs docs/kafka-connect.md from top to bottom, on other ports. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KafkaGuideTest {
  private static final String CONFIG = "/connectors/orders/config";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final int restPort = Ports.reserve();
  private Path clone;
  private CliNodes varve;
  private KafkaServers kafka;
  private NodeProcess worker;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    clone = Files.createDirectory(directory.resolve("clone"));
    kafka = new KafkaServers(directory.resolve("servers"));
    varve = new CliNodes(directory, List.of("n1"));
    varve.startAll();
    // The build that runs this test has already done that.
    assertThat(Manual.snippet("kafka-build")).contains("-pl client/kafka-connect -am package");
    Files.createSymbolicLink(clone.resolve("client"), Checkout.file("client"));
    List<String> commandLine = QuickJava.command(List.of("-XX:TieredStopAtLevel=1"));
    commandLine.add(Varve.class.getName());
    script("varve", commandLine);
    script(
        "kafka/bin/connect-distributed.sh",
        kafka.java("org.apache.kafka.connect.cli.ConnectDistributed"));
    script(
        "kafka/bin/kafka-console-consumer.sh",
        kafka.java(
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
            "org.apache.kafka.tools.consumer.ConsoleConsumer"));
    String commands = Manual.snippet("kafka-worker").replace("\n\"$KAFKA", "\nexec \"$KAFKA");
    worker = kafka.start("worker", restPort, shell(commands));
    kafka.awaitHealthy(worker);
  }

  @AfterAll
  void stop() {
    kafka.close();
    varve.close();
  }

  private void script(String path, List<String> command) throws IOException {
    Path file = clone.resolve(path);
    Files.createDirectories(file.getParent());
    String words = command.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
    Files.writeString(file, "#!/bin/sh\nexec " + words + " \"$@\"\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private List<String> shell(String commands) {
    return List.of(
        "env",
        "-C",
        clone.toString(),
        "KAFKA=" + clone.resolve("kafka"),
        "VARVE_TARGET=" + varve.addresses(),
        "no_proxy=*",
        "bash",
        "-euo",
        "pipefail",
        "-c",
        commands
            .replace("localhost:9092", kafka.address)
            .replace("localhost:8083", "127.0.0.1:" + restPort)
            .replace("127.0.0.1:4700,127.0.0.1:4701,127.0.0.1:4702", varve.addresses()));
  }

  private String run(String commands) throws IOException, InterruptedException {
    ProgramRun run = ProgramRun.of(clone, TIMEOUT, shell(commands).toArray(String[]::new));
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output();
  }

  private String consume(String topic, int records) throws IOException, InterruptedException {
    return run(
        "$KAFKA/bin/kafka-console-consumer.sh --bootstrap-server localhost:9092 --from-beginning"
            + " --isolation-level read_committed --formatter-property print.headers=true"
            + " --topic %s --max-messages %d".formatted(topic, records));
  }

  private ObjectNode config() throws IOException {
    return (ObjectNode) kafka.call(worker, "GET", CONFIG, null);
  }

  private void awaitStatus(String text) {
    Eventually.holds(
        "the status to contain " + text,
        TIMEOUT,
        () -> run(Manual.snippet("kafka-status")).contains(text),
        () -> worker.logTail(30));
  }

  @Test
  @Order(1)
  void eventsReachTheConsoleConsumer() throws Exception {
    run(Manual.snippet("kafka-connector"));

    assertThat(run(Manual.snippet("kafka-consume"))).contains(Manual.snippet("kafka-output"));
    assertThat(consume("orders", 1)).contains("ce_type:OrderPlaced,ce_subject:order-42,");
  }

  @Test
  @Order(2)
  void workerReportsTheConnectorsValidation() throws Exception {
    ObjectNode wrong = config().put("varve.filter.type", "x").put("errors.tolerance", "all");
    wrong.remove("value.converter");

    var response = kafka.send(worker, "PUT", CONFIG, wrong);

    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body())
        .contains("varve.filter.type: ", "errors.tolerance: ", "value.converter: ");
  }

  @Test
  @Order(3)
  void scriptResumesAfterARestore() throws Exception {
    loseEventByRestore(3);

    run(Manual.snippet("kafka-after-restore"));

    assertThat(consume("orders", 4))
        .containsSubsequence("OrderPlaced", "OrderShipped", "ce_type:Lost3", "AfterRestore3");
  }

  @Test
  @Order(4)
  void oneRequestResumesAfterARestore() throws Exception {
    String position = loseEventByRestore(5).get("position").asString();
    String identity = JSON.readTree(run("./varve head --json")).get("logIdentity").asString();

    run(Manual.snippet("kafka-set-offset").replace("1200", position).replace("IDENTITY", identity));

    assertThat(consume("orders", 6))
        .containsSubsequence("AfterRestore3", "ce_type:Lost5", "AfterRestore5")
        .containsOnlyOnce("AfterRestore3");
  }

  /** Loses the event that becomes the topic's record of this number, and returns the report. */
  private JsonNode loseEventByRestore(int record) throws Exception {
    run("./varve backup backups; ./varve append --source order-42 --type Lost" + record);
    consume("orders", record);
    varve.stop();
    varve.loseDisk(0);
    String report = run("./varve restore backups --json --config " + varve.config(0) + " 2>log");
    varve.startAll();
    run("./varve append --source order-42 --type AfterRestore" + record);
    awaitStatus("was restored or replaced");
    return JSON.readTree(report);
  }

  @Test
  @Order(5)
  void largestEventNeedsTheDocumentedSettings() throws Exception {
    Files.write(clone.resolve("large"), new byte[1 << 20]);
    run("./varve append --source large --type Large --content-type image/png --data @large");
    ObjectNode large =
        config()
            .put("name", "large")
            .put("varve.filter.source.prefixes", "large")
            .put("varve.topic", "large");
    kafka.call(worker, "PUT", "/connectors/large/config", large);
    Eventually.holds(
        "the failure",
        TIMEOUT,
        () ->
            kafka
                .call(worker, "GET", "/connectors/large/status", null)
                .toString()
                .contains("the event needs a record of"));

    large
        .put("topic.creation.default.max.message.bytes", "2000000")
        .put("producer.override.max.request.size", "2000000")
        .put("varve.max.record.bytes", "2000000");
    kafka.call(worker, "PUT", "/connectors/large/config", large);

    assertThat(consume("large", 1).length()).isGreaterThan(1 << 20);
  }

  @Test
  @Order(6)
  void transformSeesJsonPayloads() throws Exception {
    ObjectNode config =
        config()
            .put("name", "people")
            .put("varve.filter.source.prefixes", "person-")
            .put("varve.topic", "people")
            .put("varve.heartbeat.interval.ms", "100")
            .setAll((ObjectNode) JSON.readTree(Manual.snippet("kafka-transform")));
    kafka.call(worker, "PUT", "/connectors/people/config", config);
    run(
        """
        ./varve append --source person-1 --type Named --data '{"name":"Ada \\"A\\"","email":"a@b.example","n":[0.1,null]}' \\
          --tag email:a@b.example --key a@b.example
        ./varve append --source person-1 --type Left
        """);

    assertThat(consume("people", 2))
        .contains("\"name\":\"Ada \\\"A\\\"\"", "\"n\":[0.1,null]", "\t{}\n")
        .doesNotContain("email", "a@b.example");
    awaitHeartbeat("people");
  }

  @Test
  @Order(7)
  void heartbeatsPassTransformsWithoutAPredicate() throws Exception {
    String transforms = "org.apache.kafka.connect.transforms.";
    ObjectNode config =
        config()
            .put("name", "masked")
            .put("varve.filter.source.prefixes", "person-")
            .put("varve.topic", "masked")
            .put("varve.heartbeat.interval.ms", "100")
            .put("value.converter", "org.apache.kafka.connect.json.JsonConverter")
            .put("transforms", "mask,route")
            .put("transforms.mask.type", transforms + "MaskField$Value")
            .put("transforms.mask.fields", "email")
            .put("transforms.route.type", transforms + "TimestampRouter");
    kafka.call(worker, "PUT", "/connectors/masked/config", config);

    awaitHeartbeat("masked");
  }

  private void awaitHeartbeat(String connector) throws IOException, InterruptedException {
    run("./varve append --source other --type Omitted");
    String head = JSON.readTree(run("./varve head --json")).get("head").asString();
    Eventually.holds(
        "a heartbeat to advance the offset",
        TIMEOUT,
        () ->
            kafka
                .call(worker, "GET", "/connectors/" + connector + "/offsets", null)
                .at("/offsets/0/offset/position")
                .asString()
                .equals(head));
  }
}
