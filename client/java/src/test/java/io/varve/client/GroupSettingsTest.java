package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.groups.GroupMessages;
import org.junit.jupiter.api.Test;

class GroupSettingsTest {
  private static final Filter ALL = Filter.anyEvent();

  private static boolean covers(Filter wide, Filter narrow) {
    return GroupMessages.filterCovers(
        GroupSettings.defaults().withFilter(wide), GroupSettings.defaults().withFilter(narrow));
  }

  private static void assertWider(Filter wide, Filter narrow) {
    assertThat(covers(wide, narrow)).isTrue();
    assertThat(covers(narrow, wide)).isFalse();
  }

  private static void assertSame(Filter one, Filter other) {
    assertThat(covers(one, other)).isTrue();
    assertThat(covers(other, one)).isTrue();
  }

  @Test
  void orderAndSplittingDoNotMatter() {
    assertSame(
        Filter.types("A", "B"),
        Filter.anyOf(
            FilterItem.builder().types("B").build(), FilterItem.builder().types("A").build()));
    assertSame(Filter.tags("x", "y"), Filter.tags("y", "x"));
    assertSame(ALL.except("A", "B").under("a", "b"), ALL.except("B", "A").under("b", "a", "ab"));
    assertSame(Filter.types("A", "B").except("B"), Filter.types("A"));
  }

  @Test
  void everyPartOfAFilterNarrowsIt() {
    assertWider(Filter.types("A", "B"), Filter.types("A"));
    assertWider(Filter.tags("x"), Filter.tags("x", "y"));
    assertWider(ALL, Filter.sourceType("s"));
    assertWider(ALL, Filter.streamType("s"));
    assertWider(ALL, Filter.anyOf(FilterItem.builder().streamId("s").build()));
    assertWider(ALL.except("A"), ALL.except("A", "B"));
    assertWider(ALL.except("A"), Filter.types("B"));
    assertWider(ALL.under("a"), ALL.under("ab"));
    assertWider(ALL.under("a"), Filter.anyOf(FilterItem.builder().source("a").build()));
    assertThat(covers(ALL.except("A"), Filter.types("A"))).isFalse();
  }

  @Test
  void systemSourcesMustBeNamed() {
    assertThat(covers(ALL, ALL.under("_varve/intents/"))).isFalse();
  }
}
