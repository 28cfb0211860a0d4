package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.SchemaMode;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalEvent;
import io.varve.client.localfirst.LocalProblem;
import io.varve.client.localfirst.LocalSource;
import io.varve.client.localfirst.LocalStatus;
import io.varve.client.localfirst.RejectedEvent;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testing.Eventually;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Tests the schema endpoints, and how local buffers handle schema violations. */
class SchemasGatewayTest extends WholeGatewayTest {

  private static final String PRICED = "{\"properties\":{\"price\":{\"minimum\":1}}}";
  private static final String VOID = "\"void\":true";

  @TempDir Path directory;

  @Override
  IdentityOptions identity() {
    return super.identity().toBuilder().administrators(Set.of(operator.clientId())).build();
  }

  private static String element(String type, int price) {
    return "\"source\":\"canvas/s\",\"type\":\"" + type + "\",\"data\":{\"price\":" + price + "}";
  }

  @Test
  void administratorAddsSchemaAndViolationsReportPointerAndRule() {
    String type = fresh("T");
    String add = "/v1/schemas?type=" + type;
    String append = "{\"events\":[{" + element(type, 1) + "},{" + element(type, 0) + "}]}";
    asAlice.post("/v1/events", append);
    JsonNode tried = asOperator.post("/v1/schemas/check?type=" + type, PRICED).json();
    assertThat(tried.path("checked").asInt()).isEqualTo(2);
    assertThat(tried.path("examples").findValuesAsString("pointer")).containsExactly("/price");

    refused("403 PERMISSION_DENIED", "", () -> asAlice.post(add, PRICED));
    refused("403 PERMISSION_DENIED", "", () -> asAlice.post("/v1/schemas/mode?mode=off", ""));
    refused("403 PERMISSION_DENIED", "", () -> asAlice.get("/v1/schemas"));
    refused("400 INVALID_ARGUMENT", "body", () -> asOperator.post(add, "{\"type\":1}"));
    refused("400 INVALID_ARGUMENT", "mode", () -> asOperator.post("/v1/schemas/mode?mode=on", ""));
    assertThat(asOperator.post(add, PRICED).json().path("added").asBoolean()).isTrue();
    refused("409 FAILED_PRECONDITION", "", () -> asOperator.post(add, "{}"));
    assertThat(asOperator.get("/v1/schemas").text()).contains(type, PRICED);

    assertThat(
            refused("400 INVALID_ARGUMENT", "events[1]", () -> asAlice.post("/v1/events", append))
                .text())
        .contains("\"pointer\":\"/price\",\"rule\":\"minimum\"");
    String run =
        "{\"bufferId\":\"b\",\"events\":[{\"clientSeq\":1,\"void\":true},{\"clientSeq\":2,"
            + element(type, 0)
            + "}]}";
    assertThat(
            refused("400 INVALID_ARGUMENT", "events[1]", () -> asAlice.post("/v1/push", run))
                .text())
        .contains("\"clientSeq\":2,\"pointer\":\"/price\",\"rule\":\"minimum\"");
  }

  private JsonNode push(String buffer, List<String> elements) {
    String events =
        IntStream.range(0, elements.size())
            .mapToObj(i -> "{\"clientSeq\":" + (i + 1) + "," + elements.get(i) + "}")
            .collect(Collectors.joining(","));
    return asAlice
        .post("/v1/push", "{\"bufferId\":\"" + buffer + "\",\"events\":[" + events + "]}")
        .json();
  }

  @Test
  void refusedPushListsLaterInvalidEventsAsIfEachWereFirst() {
    String type = fresh("T");
    String buffer = fresh("b");
    log.schemas().add(type, PRICED);
    String valid = element(type, 1);
    String invalid = element(type, 0);

    JsonNode problem = push(buffer, List.of(VOID, invalid, valid, invalid, VOID, valid, invalid));
    assertThat(problem.path("clientSeq").asInt()).isEqualTo(2);
    assertThat(problem.path("others").findValuesAsString("clientSeq")).containsExactly("4", "7");

    var alone = (ObjectNode) push(buffer, List.of(VOID, valid, valid, valid, VOID, valid, invalid));
    assertThat(problem.at("/others/1")).isEqualTo(alone.remove(List.of("type", "title")));
  }

  @Test
  void refusedPushDoesNotListCommittedEvents() {
    String type = fresh("T");
    String buffer = fresh("b");
    String invalid = element(type, 0);
    List<String> committed = List.of(invalid, VOID, invalid);
    push(buffer, committed);
    log.schemas().add(type, PRICED);

    assertThat(push(buffer, committed).path("landedThrough").asInt()).isEqualTo(3);
    JsonNode problem = push(buffer, List.of(invalid, VOID, invalid, invalid, invalid));
    assertThat(problem.findValuesAsString("clientSeq")).containsExactly("4", "5");
  }

  @Test
  void oneRefusalNamesAll500InvalidEvents() {
    String type = fresh("T".repeat(150));
    log.schemas().add(type, "{\"required\":[\"" + "p".repeat(300) + "\"]}");

    JsonNode problem = push(fresh("b"), Collections.nCopies(500, element(type, 0)));
    assertThat(problem.findValuesAsString("clientSeq"))
        .isEqualTo(IntStream.rangeClosed(1, 500).mapToObj(Integer::toString).toList());
  }

  private LocalBuffer open() {
    return LocalBuffer.builder().gateway(gateway.uri()).directory(directory).open();
  }

  @Test
  void invalidEventDoesNotBlockJavaBuffer() {
    String type = fresh("T");
    String source = fresh("canvas/");
    log.schemas().add(type, PRICED);
    try (LocalBuffer buffer = open()) {
      LocalSource<Map<String, LocalEvent>> shown = buffer.source(source);
      buffer.simulateOffline(true);
      for (int price : List.of(1, 0, -1, 2)) {
        buffer.append(
            NewEvent.builder(source, type)
                .key("k" + price)
                .data("{\"price\":" + price + "}")
                .build());
      }
      buffer.simulateOffline(false);
      Eventually.holds(() -> log.version(source) == 2 && buffer.status().pending() == 2);
      assertThat(shown.state()).containsOnlyKeys("k1", "k2");
    }
    try (LocalBuffer buffer = open()) {
      assertThat(buffer.status().state()).isEqualTo(LocalStatus.State.REJECTED);
      assertThat(buffer.rejected())
          .extracting(RejectedEvent::clientSequence)
          .containsExactly(2L, 3L);
      LocalProblem problem = buffer.rejected().get(0).problem();
      assertThat(problem.pointer()).contains("/price");
      assertThat(problem.rule()).contains("minimum");

      buffer.discard(3);
      log.schemas().setMode(SchemaMode.WARN);
      buffer.retry();
      buffer.landed().orTimeout(1, TimeUnit.MINUTES).join();
      assertThat(buffer.rejected()).isEmpty();
      assertThat(log.version(source)).isEqualTo(3);
    } finally {
      log.schemas().clearMode();
    }
  }

  @Test
  @Tag("system")
  void invalidEventDoesNotBlockJavaScriptBuffer() throws Exception {
    NodePackages.requireNode();
    String type = fresh("T");
    String source = fresh("canvas/");
    log.schemas().add(type, PRICED);
    Path module =
        Files.writeString(directory.resolve("varve-local.mjs"), http.get("/varve-local.js").text());
    String script =
        """
        const [module, gateway, source, type] = process.argv.slice(1);
        const { openVarve, memoryStore } = await import(module);
        const varve = await openVarve({ gateway, store: memoryStore(), onError() {} });
        for (const price of [1, 0, 2]) await varve.source(source).append({ type, key: `k${price}`, data: { price } });
        await varve.source(source).append({ type, key: 'k1', tombstone: true });
        while (varve.rejected().length === 0 || varve.status.pending > 1) await new Promise((go) => setTimeout(go, 10));
        console.log(JSON.stringify(varve.rejected()));
        await varve.close();
        """;
    ProgramRun run =
        ProgramRun.of(
            directory,
            Eventually.TIMEOUT,
            "node",
            "--input-type=module",
            "-e",
            script,
            module.toString(),
            gateway.uri().toString(),
            source,
            type);

    assertThat(run.exit()).as(run.output()).isZero();
    JsonNode rejected = new ObjectMapper().readTree(run.output());
    assertThat(rejected).hasSize(1);
    assertThat(rejected.at("/0/clientSeq").asInt()).isEqualTo(2);
    assertThat(rejected.at("/0/problem/detail").asString()).contains("\"minimum\" at \"/price\"");
    assertThat(rejected.at("/0/problem/pointer").asString()).isEqualTo("/price");
    assertThat(rejected.at("/0/problem/rule").asString()).isEqualTo("minimum");
    assertThat(log.version(source)).isEqualTo(3);
  }
}
