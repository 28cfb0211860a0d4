package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.varve.gateway.http.Operation;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamQueryTest {
  private static final RequestHeaders NONE = RequestHeaders.of(HttpMethod.GET, "/v1/stream");

  private static StreamQuery query(String text, RequestHeaders headers) {
    String path = "/v1/stream?" + text;
    Operation operation = StreamQuery.operation(exchange -> new CompletableFuture<>());
    return StreamQuery.of(
        Query.of(path, operation.parameters(), operation.repeatable()),
        headers.withMutations(mutated -> mutated.set(HttpHeaderNames.PATH, path)));
  }

  @Test
  void emptyQuerySelectsWholeLogFromStart() {
    StreamQuery query = query("", NONE);
    assertThat(query.selection()).isEqualTo(new FeedSelection.WholeLog());
    assertThat(query.after()).hasValue(0);
    assertThat(query.logIdentity()).isEmpty();
    assertThat(StreamQuery.of(Query.of("/v1/stream", Set.of(), Set.of()), NONE)).isEqualTo(query);
  }

  @Test
  void sourceNamesAreDecodedWithoutPathNormalization() {
    UUID identity = UUID.randomUUID();
    StreamQuery query =
        query(
            "source=a%2F..%2Fb&source=100%25&source=%E2%82%AC+x&source=a=b&source=100%25&after=head"
                + "&logIdentity="
                + identity,
            NONE);
    assertThat(query.selection())
        .isEqualTo(
            new FeedSelection.Sources(new TreeSet<>(Set.of("a/../b", "100%", "€ x", "a=b"))));
    assertThat(query.after()).isEqualTo(OptionalLong.empty());
    assertThat(query.logIdentity()).contains(identity);
  }

  @Test
  void lastEventIdOverridesAfterParameter() {
    RequestHeaders resumed = NONE.withMutations(headers -> headers.add("Last-Event-ID", "7"));
    StreamQuery query = query("after=3", resumed);
    assertThat(query.after()).hasValue(7);
    assertThat(query.afterField()).isEqualTo("Last-Event-ID");
    assertThat(query("after=3", NONE).after()).hasValue(3);
    // Polyfills put the id in the URL, which an EventSource then reuses.
    StreamQuery polyfill = query("&after=3&lastEventId=5&lastEventId=6", NONE);
    assertThat(polyfill.after()).hasValue(6);
    assertThat(polyfill.afterField()).isEqualTo("lastEventId");
    assertThat(query("after=3&lastEventId=6", resumed).after()).hasValue(7);
    assertThat(query("after=3&lastEventId=", NONE).after()).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "source=%",
        "source=%4",
        "source=%zz",
        "source=%80",
        "source=%ed%a0%80",
        "after=1x",
        "lastEventId=1x",
        "after=+1",
        "after=1e3",
        "after=99999999999999999999",
        "after=١",
        "logIdentity=x",
        "filter=[]",
        "filter={\"anyOf\":[{\"x\":1}]}",
        "filter={\"anyOf\":[{}]}&filter={\"anyOf\":[{}]}",
        "&",
        "a",
        "source=a&",
      })
  void malformedQueryIsRejected(String query) {
    assertThatExceptionOfType(ProblemException.class)
        .isThrownBy(() -> query(query, NONE))
        .satisfies(refused -> assertThat(refused.problem().status().code()).isEqualTo(400));
  }

  @Test
  void sourceOver512BytesIsRejected() {
    assertThat(query("source=" + "x".repeat(512), NONE).selection())
        .isInstanceOf(FeedSelection.Sources.class);
    assertThatExceptionOfType(ProblemException.class)
        .isThrownBy(() -> query("source=" + "x".repeat(513), NONE))
        .withMessageContaining("1 to 512 bytes of UTF-8, got 513");
  }
}
