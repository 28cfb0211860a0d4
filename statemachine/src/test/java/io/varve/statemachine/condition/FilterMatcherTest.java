package io.varve.statemachine.condition;

import static io.varve.statemachine.core.TestLog.filter;
import static io.varve.statemachine.core.TestLog.source;
import static io.varve.statemachine.core.TestLog.tags;
import static io.varve.statemachine.core.TestLog.types;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TestRecords;
import org.junit.jupiter.api.Test;

class FilterMatcherTest {

  private static final StoredEvent EVENT =
      TestRecords.of(
          RecordedEvent.newBuilder()
              .setSource("s")
              .setType("T")
              .setSourceType("st")
              .setStreamType("mt")
              .setStreamId("mi")
              .addTags("a")
              .addTags("b")
              .build());

  @Test
  void everyNamedLabelMustMatch() {
    assertThat(matches(item().setSource("s").setSourceType("st").setStreamType("mt"))).isTrue();
    assertThat(matches(item().setSource("s").setStreamId("mi").addTypes("T"))).isTrue();
    assertThat(matches(item().setSource("x").setStreamId("mi").addTypes("T"))).isFalse();
    assertThat(matches(item().setSource("s").setSourceType("x"))).isFalse();
    assertThat(matches(item().setSource("s").setStreamType("x"))).isFalse();
    assertThat(matches(item().setSource("s").setStreamId("x"))).isFalse();
  }

  @Test
  void typesAreAnyOfAndTagsAllOf() {
    assertThat(matches(types("U", "T").toBuilder())).isTrue();
    assertThat(matches(types("U", "V").toBuilder())).isFalse();
    assertThat(matches(tags("b", "a").toBuilder())).isTrue();
    assertThat(matches(tags("a", "c").toBuilder())).isFalse();
  }

  @Test
  void anyItemMayMatch() {
    assertThat(new FilterMatcher(filter(source("x"), types("T"))).matches(EVENT)).isTrue();
    assertThat(new FilterMatcher(filter(source("x"), types("U"))).matches(EVENT)).isFalse();
  }

  private static FilterItem.Builder item() {
    return FilterItem.newBuilder();
  }

  private static boolean matches(FilterItem.Builder item) {
    return new FilterMatcher(filter(item.build())).matches(EVENT);
  }
}
