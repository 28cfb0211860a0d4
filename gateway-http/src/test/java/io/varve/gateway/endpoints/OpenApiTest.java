package io.varve.gateway.endpoints;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.Index;
import io.varve.client.NewEvent;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Checks a running gateway against the OpenAPI specification that it serves. */
@Tag("integration")
class OpenApiTest extends RouteTest {
  private final OpenApi api = OpenApi.ofClassPath();

  /** Matches the routes of other packages, which WholeGatewayOpenApiTest covers. */
  private static boolean isTestedElsewhere(String operation) {
    return operation.contains("/v1/stream") || operation.contains("/v1/identity");
  }

  static Stream<String> operations() {
    return OpenApi.ofClassPath().operations().stream()
        .filter(operation -> !isTestedElsewhere(operation));
  }

  @Test
  void gatewayServesOpenApiSpec() {
    Http.Answer answer = http.as("").get("/openapi.json");

    assertThat(answer.status()).isEqualTo(200);
    assertThat(answer.header("content-type")).isEqualTo("application/json");
    assertThat(answer.json()).isEqualTo(api.document());
  }

  @ParameterizedTest
  @MethodSource("operations")
  void everyDocumentedRouteExists(String operation) {
    int blank = operation.indexOf(' ');
    String path =
        operation
            .substring(blank + 1)
            .replace("{position}", "x")
            .replace("{id}", "x")
            .replace("{name}", "%20");

    Http.Answer answer = http.send(operation.substring(0, blank), path, Optional.empty());

    assertThat(answer.status()).as(answer.toString()).isNotIn(404, 405);
  }

  @Test
  void responsesOfAllRoutesMatchSpec() {
    Set<String> exercised = new TreeSet<>();
    Http watched =
        http.watched(answer -> {
          api.assertDocumented(answer);
          api.operationOf(answer.method(), answer.path()).ifPresent(exercised::add);
        });

    exercise(watched);

    assertThat(exercised).containsAll(operations().toList());
  }

  private void exerciseGroups(Http client) {
    String source = fresh("s");
    String group = "/v1/groups/" + source;
    log.groups()
        .create(
            source,
            GroupSettings.defaults().withAttempts(1).withFilter(Filter.anyEvent().under(source)));
    log.append(NewEvent.builder(source, "T").build());
    client.get("/v1/groups");
    client.get(group);
    JsonNode delivery = client.post(group + "/fetch", "").json().at("/deliveries/0");
    client.post(
        "/v1/events?source=r",
        "{\"reaction\":"
            + delivery.at("/events/0/reaction")
            + ",\"events\":[{\"source\":\"r\",\"type\":\"R\"}]}");
    client.post(
        group + "/answers", "{\"refuse\":[{\"delivery\":" + delivery.get("delivery") + "}]}");
    assertThat(client.get(group).json().path("parked")).hasSize(1);
    client.post(group + "/skip?upToVersion=1&source=" + source, "");
    client.post(group + "/resume", "");
    client.get("/v1/groups/none");
    client.get("/v1/intents/1?id=none&clientId=c");
  }

  private void exerciseSchemas(Http client) {
    String type = fresh("T");
    String append = "{\"events\":[{\"source\":\"s\",\"type\":\"" + type + "\",\"data\":1}]}";
    client.post("/v1/events?source=s", append);
    assertThat(client.post("/v1/schemas/check?type=" + type, "false").json().path("examples"))
        .hasSize(1);
    client.post("/v1/schemas?type=" + type, "false");
    client.post("/v1/schemas?type=" + type, "true");
    client.post("/v1/schemas/mode?mode=inherit", "");
    client.get("/v1/schemas");
    client.get("/v1/schemas/check");
    assertThat(client.post("/v1/events?source=s", append).json().has("rule")).isTrue();
  }

  /** Calls every route to produce successes, conflicts and errors. */
  private void exercise(Http client) {
    client.get("/v1/logs");
    client.post("/v1/shares?user=u&prefix=p&access=none", "");
    client.post("/v1/erasures", "{}");
    client.get("/v1/erasures/status");
    client.post("/v1/erasures/purge", "{}");
    client.get("/v1/head?log=nowhere");
    exerciseGroups(client);
    exerciseSchemas(client);
    String source = fresh("mine/");
    String encoded = Http.encoded(source);
    String buffer = fresh("b");
    String run =
        "\"bufferId\":\""
            + buffer
            + "\",\"events\":[{\"clientSeq\":1,\"source\":\""
            + source
            + "\",\"type\":\"T\",\"key\":\"k\",\"data\":{\"a\":[1,null]},\"tags\":[\"x:1\"],"
            + "\"metadata\":{\"m\":1},\"occurred\":\"2026-11-21T10:15:30Z\",\"id\":\"i\"},"
            + "{\"clientSeq\":2,\"void\":true}]}";
    Http.Answer pushed = client.post("/v1/push", "{\"clientId\":\"c\"," + run);
    long position = pushed.json().path("positions").get(0).path("position").asLong();
    client.post("/v1/push", "{" + run);
    client.as("").post("/v1/push", "{}");
    client.as(NOBODY).post("/v1/push", "{" + run);
    client.post("/v1/push", "{\"clientId\":\"c\"," + run.replace("\"k\"", "\"l\""));
    client.post(
        "/v1/push",
        "{\"clientId\":\"c\","
            + run.replace("\":1,\"so", "\":9,\"so").replace("Seq\":2", "Seq\":10"));
    client.post("/v1/push?logIdentity=" + UUID.randomUUID(), "{\"clientId\":\"c\"," + run);
    client.postAs("/v1/push", new byte[0], "Content-Type", "text/plain");
    client.post("/v1/push", "{}", "Content-Encoding", "gzip");
    client.get("/v1/origin?clientId=c&bufferId=" + buffer);
    client.get("/v1/origin");

    client.get("/v1/events");
    String tag = client.get("/v1/events?limit=1").header("etag");
    client.get("/v1/events?limit=1", "If-None-Match", tag);
    client.get("/v1/events?order=desc&source=" + encoded);
    client.get("/v1/events?x=1");
    client.as(NOBODY).get("/v1/events");

    String at = "/v1/events?source=" + encoded;
    String key = UUID.randomUUID().toString();
    client.post(at, "{\"events\":[{\"type\":\"U\"}]}", "If-Match", "\"1\"", "Idempotency-Key", key);
    client.post(at, "{\"events\":[{\"type\":\"V\"}]}", "Idempotency-Key", key);
    client.post(
        at,
        "{\"events\":[{\"type\":\"U\"}],\"conditions\":[{\"source\":\""
            + source
            + "\",\"version\":\"none\"},{\"anyOf\":[{\"source\":\""
            + source
            + "\"}],\"after\":0}]}",
        "If-Match",
        "\"1\"");
    client.postAs(at + "&type=Image&tag=a&tag=b", new byte[] {1, 2}, "Content-Type", "image/png");
    client.post(at, "{}", "If-Match", "4");
    client.post(at, "{\"events\":[{\"type\":\"T\",\"data\":\"" + "x".repeat(1 << 20) + "\"}]}");
    client.get("/v1/appends/" + key + "?knownPosition=1");
    client.get("/v1/appends/" + UUID.randomUUID() + "?knownPosition=1");
    client.get("/v1/appends/x?knownPosition=1");

    client.get("/v1/events/" + position);
    client.get("/v1/events/" + position + "/data");
    client.get("/v1/events/9000000");
    client.get("/v1/events/9000000/data");
    client.as(NOBODY).get("/v1/events/" + position);
    client.get("/v1/source?source=" + encoded);
    client.get("/v1/source?source=" + encoded, "If-None-Match", "\"3\"");
    client.get("/v1/source?source=" + fresh("none/"));
    client.get("/v1/sources?prefix=mine%2F&limit=1");
    client.post(
        at,
        "{\"events\":[{\"type\":\"U\"}],\"timers\":[{\"name\":\"t\",\"afterMillis\":900000,\"event\":{\"type\":\"T\",\"data\":1}}]}");
    assertThat(client.get("/v1/timers?source=" + encoded).json().path("timers")).hasSize(1);
    client.get("/v1/grants");
    client.get("/v1/shares");
    client.get("/v1/latest?source=" + encoded);
    client.get("/v1/head");
    client.get("/v1/cluster");
    client.as(NOBODY).get("/v1/cluster");
    client.get("/v1/stats");
    client.as(NOBODY).get("/v1/stats");
    client.get("/v1/stats/history");
    client.as(NOBODY).get("/v1/stats/history");
    client.get("/v1/doctor");
    client.as(NOBODY).get("/v1/doctor");
    client.get("/v1/rules");
    client.as(NOBODY).get("/v1/rules");
    log.indexes().create(Index.eventId("any").andData("/a", "T").andMetadata("/b"));
    assertThat(client.get("/v1/indexes").json().path("indexes")).isNotEmpty();
    client.as(NOBODY).get("/v1/indexes");
    client.get("/live");
    client.get("/ready");
    client.get("/openapi.json");
  }

  @Test
  void validatorDetectsUndocumentedFieldStatusAndRoute() throws Exception {
    ObjectNode poorer = (ObjectNode) api.document().deepCopy();
    ((ObjectNode) poorer.at("/components/schemas/Head/properties")).remove("head");
    ((ObjectNode) poorer.at("/paths/~1v1~1source/get/responses")).remove("400");
    OpenApi seeded = new OpenApi(poorer);

    assertThatThrownBy(() -> seeded.assertDocumented(http.get("/v1/head")))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("head");
    assertThatThrownBy(() -> seeded.assertDocumented(http.get("/v1/source")))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("status");
    assertThatThrownBy(() -> seeded.assertDocumented(http.get("/v1/unheard-of")))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void everySpecReferenceResolves() {
    List<JsonNode> references = api.document().findValues("$ref");

    assertThat(references).isNotEmpty();
    for (JsonNode reference : references) {
      assertThat(api.document().at(reference.asString().substring(1)).isMissingNode())
          .as(reference.asString())
          .isFalse();
    }
  }

  @Test
  void pushSchemaAcceptsValidRequestAndRequiresClientSeq() throws Exception {
    ObjectMapper json = new ObjectMapper();
    JsonNode schema = api.document().at("/components/schemas/PushRequest");

    assertThat(
            api.schema(schema)
                .validate(
                    json.readTree(
                        "{\"bufferId\":\"b\",\"events\":[{\"clientSeq\":1,\"source\":\"s\","
                            + "\"type\":\"T\"},{\"clientSeq\":2,\"void\":true}]}")))
        .isEmpty();
    assertThat(
            api.schema(schema)
                .validate(json.readTree("{\"bufferId\":\"b\",\"events\":[{\"void\":true}]}")))
        .isNotEmpty();
  }
}
