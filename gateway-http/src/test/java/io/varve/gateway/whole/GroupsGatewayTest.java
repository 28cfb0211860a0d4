package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.GroupSettings;
import io.varve.client.GroupUpdate;
import io.varve.client.NewEvent;
import io.varve.gateway.Gateway;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests consumer groups over HTTP. */
@Timeout(120)
class GroupsGatewayTest extends WholeGatewayTest {
  @Override
  IdentityOptions identity() {
    return super.identity().toBuilder().administrators(Set.of(operator.clientId())).build();
  }

  private String group(String source) {
    String name = fresh("g");
    log.groups()
        .create(
            name,
            GroupSettings.defaults()
                .withAttempts(1)
                .withFilter(Filter.anyOf(FilterItem.builder().source(source).build())));
    return "/v1/groups/" + name;
  }

  private void append(String source) {
    log.append(NewEvent.builder(source, "T").build());
  }

  @Test
  void longPollReturnsDeliveryAndReactionCommitsOnce() {
    String source = fresh("s");
    String group = group(source);
    assertThat(asOperator.post(group + "/fetch", "").json().path("deliveries")).isEmpty();
    CompletableFuture<JsonNode> waiting =
        CompletableFuture.supplyAsync(
            () -> asOperator.post(group + "/fetch?wait=60&consumer=curl", "").json());
    Eventually.holds(
        () -> asOperator.get(group).json().at("/consumers/0/name").asString().equals("curl"));
    append(source);
    JsonNode delivery = waiting.join().at("/deliveries/0");

    String reaction =
        "{\"reaction\":"
            + delivery.at("/events/0/reaction")
            + ",\"events\":[{\"source\":\"canvas/r\",\"type\":\"R\"}]}";
    refused("403 PERMISSION_DENIED", "", () -> asAlice.post("/v1/events", reaction));
    assertThat(asOperator.post("/v1/events", reaction).json().has("doneBefore")).isFalse();
    assertThat(
            nothingIsAppended(() -> asOperator.post("/v1/events", reaction))
                .json()
                .path("doneBefore")
                .asBoolean())
        .isTrue();

    String answer = "{\"acknowledge\":[" + delivery.get("delivery") + "]}";
    assertThat(asOperator.post(group + "/answers", answer).json().path("confirmed"))
        .containsExactly(delivery.get("delivery"));
    assertThat(asOperator.post(group + "/answers", answer).json().path("late"))
        .containsExactly(delivery.get("delivery"));
    assertThat(asOperator.get(group).json().path("waiting").asInt()).isZero();
  }

  @Test
  void nackWithinBatchParksSourceAtFailedEvent() {
    String source = fresh("s");
    String group = group(source);
    IntStream.range(0, 4).forEach(i -> append(source));
    JsonNode first =
        asOperator.post(group + "/fetch?limit=9", "").json().at("/deliveries/0/delivery");
    asOperator.post(group + "/answers", "{\"handBack\":[{\"delivery\":" + first + "}]}");
    JsonNode batch = asOperator.post(group + "/fetch?batch=3", "").json().at("/deliveries/0");
    assertThat(batch.path("events")).hasSize(3);
    String refusal =
        "{\"refuse\":[{\"delivery\":"
            + batch.get("delivery")
            + ",\"handled\":%d,\"error\":\"no paper\"}]}";
    refused(
        "400 INVALID_ARGUMENT",
        "answers[0].handled",
        () -> asOperator.post(group + "/answers", refusal.formatted(3)));
    asOperator.post(group + "/answers", refusal.formatted(1));

    JsonNode parked = asOperator.get(group).json().at("/parked/0");
    assertThat(List.of(parked.get("version").asString(), parked.get("error").asString()))
        .containsExactly("2", "no paper");
    assertThat(
            asOperator
                .post(group + "/skip?upToVersion=2&source=" + source, "")
                .json()
                .path("skipped")
                .asBoolean())
        .isTrue();
    assertThat(asOperator.post(group + "/resume", "").json().path("resumed").asInt()).isZero();
    assertThat(asOperator.get(group).json().path("waiting").asInt()).isEqualTo(2);
    assertThat(asOperator.get("/v1/groups").json().findValuesAsString("group"))
        .contains(group.substring("/v1/groups/".length()));
  }

  @Test
  void stoppingGatewayCompletesWaitingFetches() {
    String group = group(fresh("s"));
    Gateway stopping = start(config -> config);
    Http consumer = new Http(stopping.uri()).as(token(http, operator));
    CompletableFuture<Http.Answer> waiting =
        CompletableFuture.supplyAsync(() -> consumer.post(group + "/fetch?wait=60", ""));
    Eventually.holds(() -> !asOperator.get(group).json().path("consumers").isEmpty());

    stopping.close();

    assertThat(waiting.join().status()).isEqualTo(200);
    assertThat(waiting.join().json().get("deliveries")).isEmpty();
  }

  @Test
  void statusShowsFailingSourcesAndSkipReportsItsVersion() {
    String source = fresh("s");
    String group = group(source);
    log.groups()
        .update(
            group.substring("/v1/groups/".length()),
            GroupUpdate.none()
                .withAttempts(2)
                .withBackoff(Duration.ZERO)
                .withRetryParked(Duration.ofHours(1)));
    append(source);

    refuseNext(group);
    JsonNode status = asOperator.get(group).json();
    assertThat(status.path("retryParkedMillis").asInt()).isEqualTo(3_600_000);
    assertThat(status.path("failingSources").asInt()).isOne();
    assertThat(status.at("/failing/0/error").asString()).isEqualTo("no paper");

    refuseNext(group);
    JsonNode skipped = asOperator.post(group + "/skip?upToVersion=9&source=" + source, "").json();
    assertThat(skipped.path("upToVersion").asInt()).isOne();
  }

  private void refuseNext(String group) {
    JsonNode number =
        asOperator.post(group + "/fetch?wait=60", "").json().at("/deliveries/0/delivery");
    asOperator.post(
        group + "/answers", "{\"refuse\":[{\"delivery\":" + number + ",\"error\":\"no paper\"}]}");
  }

  @Test
  void invalidOrUnauthorizedGroupRequestsAreRejected() {
    String group = group(fresh("s"));
    refused("404 GROUP_NOT_FOUND", "", () -> asOperator.post("/v1/groups/none/fetch", ""));
    refused("400 INVALID_ARGUMENT", "wait", () -> asOperator.post(group + "/fetch?wait=61", ""));
    refused(
        "400 INVALID_ARGUMENT", "ack", () -> asOperator.post(group + "/answers", "{\"ack\":[1]}"));
    refused(
        "400 INVALID_ARGUMENT",
        "refuse[0].delivery",
        () -> asOperator.post(group + "/answers", "{\"refuse\":[{}]}"));
    refused(
        "400 INVALID_ARGUMENT",
        "reaction",
        () -> asOperator.post("/v1/events", "{\"reaction\":\"7\"}"));
    for (String path : List.of("/fetch", "/answers", "/resume", "/skip?upToVersion=1")) {
      refused("403 PERMISSION_DENIED", "", () -> asAlice.post(group + path, "{}"));
    }
  }
}
