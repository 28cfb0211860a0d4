package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WebhookHeadersTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00.5Z");
  private static final String PARENT = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";

  @TempDir Path directory;

  private HttpHeaders headers(String group, String log, Event event) throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), "whsec_" + "a".repeat(32));
    return new WebhookRequests(
            URI.create("http://127.0.0.1/"), group, WebhookSigner.read(secret), Optional.empty())
        .of(log, event, NOW)
        .headers();
  }

  private String id(String group, String log, Event event) throws IOException {
    return headers(group, log, event).firstValue("webhook-id").orElseThrow();
  }

  private static Event event(long position, Instant recorded) {
    return NewEvent.builder("a", "T").build().recordedAt(position, 1, recorded, "", "", 0);
  }

  private static Event gap(long first) {
    return NewEvent.builder("", "_varve/Missing")
        .data("{\"firstPosition\":" + first + ",\"lastPosition\":7}")
        .build()
        .recordedAt(7, 0, Instant.EPOCH, "", "", 0);
  }

  /** Receivers store ids, so no upgrade may change them. */
  @Test
  void webhookIdMatchesPinnedValue() throws IOException {
    assertThat(id("g", "log", event(7, NOW))).isEqualTo("msg_ea9eddfcf54ae18dd8643af16491883b");
  }

  @Test
  void idsDifferByGroupLogPositionTimeAndGap() throws IOException {
    Event afterRestore = event(7, NOW.plusMillis(1));

    assertThat(
            List.of(
                id("g", "log", event(7, NOW)),
                id("other", "log", event(7, NOW)),
                id("g", "other", event(7, NOW)),
                id("g", "log", event(8, NOW)),
                id("g", "log", afterRestore),
                id("g", "log", gap(1)),
                id("g", "log", gap(2))))
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"traceparent":"PARENT","tracestate":"a=b"}   | true  | a=b
          {"traceparent":"PARENT","tracestate":"a\\nb"} | true  |
          {"traceparent":"PARENT","tracestate":null}    | true  |
          {"traceparent":"PARENT\\n","tracestate":"a=b"} | false |
          ["PARENT"]                                    | false |
          not JSON                                      | false |
          """)
  void onlyValidTraceContextIsPassedOn(String metadata, boolean traced, @Nullable String state)
      throws IOException {
    Event event =
        NewEvent.builder("a", "T")
            .metadata(Bytes.utf8(metadata.replace("PARENT", PARENT)))
            .build()
            .recordedAt(1, 1, NOW, "", "", 0);

    HttpHeaders headers = headers("g", "log", event);

    assertThat(headers.allValues("traceparent")).isEqualTo(traced ? List.of(PARENT) : List.of());
    assertThat(headers.firstValue("tracestate")).isEqualTo(Optional.ofNullable(state));
  }

  @ParameterizedTest
  @CsvSource({
    "120, 120",
    "99999999999999999999, 3600",
    "'Sun, 01 Mar 2026 12:01:00 GMT', 60",
    "'Mon, 02 Mar 2026 12:00:00 GMT', 3600",
    "'Sun, 01 Mar 2026 11:00:00 GMT', 0",
    "-1, 0",
    "soon, 0"
  })
  void retryAfterIsSecondsOrADate(String value, long seconds) {
    assertThat(RetryAfter.parse(value, NOW)).isEqualTo(Duration.ofSeconds(seconds));
  }
}
