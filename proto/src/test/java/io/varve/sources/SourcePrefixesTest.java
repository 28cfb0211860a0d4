package io.varve.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourcePrefixesTest {

  @ParameterizedTest
  @ValueSource(strings = {"projects/7", "a", "p/é", "p/e\u0301", "p/項目", "p/٧", "p/𠮷", "p/हिंदी"})
  void prefixThatEndsInsideANameIsOpenEnded(String prefix) {
    assertThat(SourcePrefixes.whyOpenEnded(prefix).orElseThrow())
        .contains("'" + prefix + "0'", "'" + prefix + "/'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"projects/7/", "account-", "a.", "a_", "Cart|", "項目・", "*", "t/{client}"})
  void separatorWildcardOrClientIdEndsAPrefix(String prefix) {
    assertThat(SourcePrefixes.whyOpenEnded(prefix)).isEmpty();
  }
}
