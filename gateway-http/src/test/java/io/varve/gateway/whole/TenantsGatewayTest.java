package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.GroupSettings;
import io.varve.client.Groups;
import io.varve.client.NewEvent;
import io.varve.client.internal.api.InternalGroups;
import io.varve.gateway.Gateway;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.Device;
import io.varve.gateway.identity.Grants;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.ObjectMapper;

/** Tests tenant isolation on a gateway that serves several logs. */
@Timeout(120)
@Tag("integration")
class TenantsGatewayTest extends WholeGatewayTest {
  private final String prefix = fresh("t") + ".";
  private final String mine = prefix + "mine";
  private final String theirs = prefix + "theirs";
  private final String unserved = fresh("unserved");
  private Http serving;
  private Http tenant;

  @BeforeAll
  void createLogs() {
    log.logs().create(List.of(mine, theirs, unserved));
    log.log(theirs).append(NewEvent.builder("secret", "Written").build());
    log.log(mine).append(NewEvent.builder("secret", "Mine").build());
    log.log(mine).groups().create("g", GroupSettings.defaults());
    serving = new Http(start(config -> config.otherLogs(List.of(prefix))).uri()).as("");
    tenant = holder(serving, mine, unserved);
  }

  private Http holder(Http at, String... logs) {
    Device device = new Device();
    grant(device, Grants.everything().in(List.of(logs)));
    return at.as(token(at, device));
  }

  /** Every documented operation on a log. */
  static Stream<String> operations() throws IOException {
    try (InputStream document = Gateway.class.getResourceAsStream("static/openapi.json")) {
      return new ObjectMapper()
          .readTree(document).path("paths").properties().stream()
              .flatMap(path ->
                  path.getValue().properties().stream()
                      .filter(method ->
                          method
                              .getValue()
                              .path("parameters")
                              .findValuesAsString("name")
                              .contains("log"))
                      .map(method -> method.getKey() + " " + path.getKey()));
    }
  }

  private static Http.Answer ask(Http caller, String operation, String log) {
    String path =
        operation
            .split(" ", -1)[1]
            .replace("{position}", "1")
            .replace("{name}", "g")
            .replace("{id}", UUID.randomUUID().toString());
    String query =
        switch (path) {
          case "/v1/intents/1" -> "&id=i";
          case "/v1/origin" -> "&bufferId=b";
          case "/v1/source", "/v1/latest" -> "&source=secret";
          // A position above the head makes the stream end.
          case "/v1/stream" -> "&after=999999";
          default -> path.startsWith("/v1/appends") ? "&knownPosition=0" : "";
        };
    String target = path + "?" + (log.isEmpty() ? "" : "log=" + log) + query;
    if (operation.startsWith("get")) {
      return caller.get(target);
    }
    return caller.post(
        target,
        path.equals("/v1/push")
            ? run(fresh("b"), 1, "s", "")
            : path.endsWith("/answers")
                ? "{}"
                : "{\"events\":[{\"source\":\"s\",\"type\":\"T\"}]}");
  }

  @ParameterizedTest
  @MethodSource("operations")
  void inaccessibleLogIsIndistinguishableFromMissingLog(String operation) {
    Http everywhere = holder(serving, prefix);
    String nowhere = prefix + "nowhere";
    Http.Answer missing =
        refused("404 LOG_NOT_FOUND", "log", () -> ask(everywhere, operation, nowhere));

    for (String other : List.of(theirs, unserved, "default")) {
      Http.Answer answer = nothingIsAppended(() -> ask(tenant, operation, other));
      assertThat(answer.status()).isEqualTo(404);
      assertThat(answer.text()).isEqualTo(missing.text().replace(nowhere, other));
      assertThat(answer.response().headers().firstValue("varve-log-identity")).isEmpty();
    }
    refused("403 PERMISSION_DENIED", "log", () -> ask(tenant, operation, ""));
    refused("404 LOG_NOT_FOUND", "log", () -> ask(serving.as(aliceToken), operation, mine));
    if (operation.matches(".*/(erasures.*|resume|skip|schemas/.*)|post /v1/(schemas|shares)")) {
      // These operations require an administrator.
      refused("403 PERMISSION_DENIED", "", () -> ask(tenant, operation, mine));
      return;
    }
    Http.Answer own = nothingIsAppended(() -> ask(tenant, operation, mine));
    assertThat(own.status()).as(own.toString()).isBetween(200, 201);
    assertThat(own.header("varve-log-identity"))
        .isEqualTo(log.log(mine).head().logIdentity().toString());
    assertThat(log.log(theirs).head().position()).isOne();
  }

  @Test
  void prefixGroupIsRestrictedToTheRequestsLog() {
    String shared = prefix + "shared.";
    log.logs().create(List.of(shared + "a", shared + "b"));
    List.of("secret-1", "secret-2")
        .forEach(source -> log.log(shared + "b").append(NewEvent.builder(source, "T").build()));
    Groups groups = log.groups().ofPrefix(shared);
    groups.create("g", GroupSettings.defaults().withTimeToAnswer(Duration.ofHours(1)));
    long open =
        InternalGroups.of(groups)
            .fetchAsync("g", "c", 1, 1, Eventually.TIMEOUT)
            .join()
            .get(0)
            .number();
    Http other = holder(serving, shared + "a", "default");
    String query = "?logPrefix=" + shared + "&log=" + shared + "a";

    assertThat(other.get("/v1/groups/g" + query).json().get("waiting").asInt()).isZero();
    assertThat(other.post("/v1/groups/g/fetch" + query, "").json().get("deliveries")).isEmpty();
    assertThat(
            other
                .post("/v1/groups/g/answers" + query, "{\"acknowledge\":[" + open + "]}")
                .json()
                .get("late"))
        .hasSize(1);
    // Without a log, a request is about the default log, not about all of the prefix.
    assertThat(other.get("/v1/groups/g?logPrefix=" + shared).status()).isEqualTo(400);
    assertThat(groups.describe("g").waiting()).isEqualTo(2);
  }

  @Test
  void tenantSeesNeitherClusterNorOtherLogs() {
    for (String path : List.of("/v1/cluster", "/v1/doctor", "/v1/stats", "/v1/stats/history")) {
      refused("403 PERMISSION_DENIED", "log", () -> tenant.get(path));
    }
    assertThat(tenant.get("/v1/logs").json().findValuesAsString("log")).containsExactly(mine);
    assertThat(
            holder(serving, "*")
                .get("/v1/logs?prefix=" + prefix + "t")
                .json()
                .findValuesAsString("log"))
        .containsExactly(theirs);
    assertThat(holder(http, "*").get("/v1/logs").json().findValuesAsString("log"))
        .containsExactly("default");
  }

  @Test
  void defaultGrantsApplyToGatewaysConfiguredLog() {
    Http at = new Http(start(config -> config.log(mine)).uri()).as("");
    String source = fresh("canvas/");
    Http device = at.as(token(at, new Device()));

    assertThat(device.post("/v1/push", run("b", 1, source, "")).status()).isEqualTo(200);

    assertThat(log.log(mine).version(source)).isOne();
    assertThat(log.version(source)).isZero();
    // Grants in a client record name their logs, regardless of which gateway reads them.
    Http ofDefault = at.as(token(at, operator));
    refused("403 PERMISSION_DENIED", "log", () -> ofDefault.get("/v1/head"));
  }

  @Test
  void streamIsScopedToItsLogAndReportsLogDrop() throws Exception {
    String leaving = prefix + "leaving";
    log.logs().create(leaving);
    Device device = new Device();
    grant(device, Grants.everything().in(List.of(prefix)));
    Gateway at = start(config -> config.otherLogs(List.of("*")));
    HttpRequest follow =
        HttpRequest.newBuilder(at.uri().resolve("/v1/stream?source=s&log=" + leaving))
            .header("authorization", "Bearer " + token(serving, device))
            .build();
    try (Stream<String> stream =
        HttpClient.newHttpClient().send(follow, HttpResponse.BodyHandlers.ofLines()).body()) {
      Iterator<String> lines = stream.iterator();
      next(lines, "event: caught-up");

      log.append(NewEvent.builder("s", "Elsewhere").build());
      log.log(leaving).append(NewEvent.builder("s", "Here").build());
      assertThat(next(lines, "\"type\"")).contains("Here");

      log.logs().drop(leaving);
      next(lines, "LOG_NOT_FOUND");
    }
  }

  private static String next(Iterator<String> lines, String having) {
    String line = lines.next();
    while (!line.contains(having)) {
      line = lines.next();
    }
    return line;
  }
}
