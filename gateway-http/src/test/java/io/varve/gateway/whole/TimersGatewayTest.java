package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ReadOptions;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.Device;
import io.varve.gateway.identity.Grants;
import io.varve.testing.Eventually;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

@Timeout(120)
class TimersGatewayTest extends WholeGatewayTest {
  private static final String LATER =
      "{'name':'%s','afterMillis':900000,'event':{'type':'Due','data':1}}";

  private static Http.Answer send(Http as, String source, String... timers) {
    return as.post(
        "/v1/events?source=" + source,
        ("{'timers':[" + String.join(",", timers) + "]}").replace('\'', '"'));
  }

  @Test
  void timersCanBeSetListedCancelledAndFired() {
    String source = fresh("canvas/");
    assertThat(
            send(asAlice, source, LATER.formatted("a"), LATER.formatted("b"), LATER.formatted("c"))
                .status())
        .isEqualTo(200);

    String list = "/v1/timers?limit=2&source=" + source;
    JsonNode first = asAlice.get(list).json();
    JsonNode second =
        asAlice.get(list + "&after=" + Http.encoded(first.get("next").asString())).json();
    assertThat(first.findValuesAsString("name")).containsExactly("a", "b");
    assertThat(second.findValuesAsString("name")).containsExactly("c");
    assertThat(second.get("more").asBoolean()).isFalse();

    send(
        asAlice,
        source,
        "{'name':'a','cancel':true}",
        "{'name':'b','at':'2020-01-01T00:00:00Z','event':{'type':'Due'}}");
    Eventually.holds(() -> log.version(source) == 1);
    assertThat(asAlice.get(list).json().findValuesAsString("name")).containsExactly("c");
  }

  @Test
  void grantsApplyToTheTimersSourceAndType() {
    Device till = new Device();
    grant(till, new Grants(List.of(), List.of("canvas/")).allowing(List.of("Due"), List.of()));
    Http asTill = http.as(token(http, till));
    String denied = "403 PERMISSION_DENIED";

    refused(denied, "timers[0].source", () -> send(asAlice, "ledger", LATER.formatted("a")));
    refused(
        denied,
        "timers[0].source",
        () -> send(asAlice, "canvas/1", "{'name':'a','source':'ledger','cancel':true}"));
    refused(denied, "timers[0].type", () -> send(asTill, "canvas/1", "{'name':'a','cancel':true}"));
    refused(denied, "source", () -> asAlice.get("/v1/timers?source=ledger"));
    assertThat(asAlice.get("/v1/timers").status()).isEqualTo(403);
  }

  @Test
  void malformedTimersNameTheirField() {
    Map.of(
            "{'name':'a','event':{'type':'T'}}", "timers[0]",
            "{'name':'a','cancel':true,'afterMillis':1}", "timers[0]",
            "{'name':'a','at':'noon','event':{'type':'T'}}", "timers[0].at",
            "{'name':'a','afterMillis':-1,'event':{'type':'T'}}", "timers[0].afterMillis",
            "{'name':'a','in':'15m'}", "timers[0].in",
            "{'afterMillis':1,'event':{'type':'T'}}", "timers[0].name")
        .forEach((timer, field) ->
            refused("400 INVALID_ARGUMENT", field, () -> send(asAlice, "canvas/1", timer)));
    refused("400 INVALID_ARGUMENT", "after", () -> asOperator.get("/v1/timers?after=7"));
  }

  @Test
  void appendsAndTimersWithoutAUserAreTaggedAsADevices() {
    String source = fresh("canvas/");
    asAlice.post(
        "/v1/events?source=" + source,
        "{'events':[{'type':'T'}],'timers':[{'name':'t','afterMillis':0,'event':{'type':'Due'}}]}"
            .replace('\'', '"'));
    Eventually.holds(() -> log.version(source) == 2);

    assertThat(log.readAsync(ReadOptions.builder().source(source).limit(2).build()).join())
        .allMatch(event -> event.tags().equals(List.of("_varve/device")));
  }
}
