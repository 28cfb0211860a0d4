package io.varve.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntityTagsTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"4\"",
        "W/\"4\"",
        "*",
        " * ",
        "\"3\", \"4\"",
        "\"3\",W/\"4-gzip\"",
        "\"4-gzip\"",
        "\"4-br\"",
        "\"4-zstd\"",
        "\"4--gzip\"",
        "\"4;gzip\""
      })
  void matchIgnoresWeakPrefixAndCompressionSuffix(String header) {
    assertThat(EntityTags.matches(header, "\"4\"")).isTrue();
    assertThat(EntityTags.matches(header, "W/\"4\"")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "4", "\"5\"", "\"5\", \"44\"", "\"4-5\"", "\"4-\"", "\"-gzip\""})
  void differentOrMalformedTagDoesNotMatch(String header) {
    assertThat(EntityTags.matches(header, "\"4\"")).isFalse();
  }

  /** Digests are base64url, so one can end in a compression suffix by chance. */
  @Test
  void tagEndingInCompressionSuffixStillMatches() {
    assertThat(EntityTags.matches("\"abc-br\"", "\"abc-br\"")).isTrue();
    assertThat(EntityTags.matches("\"abc-br-gzip\"", "\"abc-br\"")).isTrue();
    assertThat(EntityTags.matches("\"abc\"", "\"abc-br\"")).isFalse();
  }

  @Test
  void onlyExtractsValueOfSingleQuotedTag() {
    assertThat(EntityTags.only("\"4\"")).contains("4");
    assertThat(EntityTags.only("W/\"4-gzip\"")).contains("4");
    assertThat(EntityTags.only("\"4\", \"5\"")).isEmpty();
    assertThat(EntityTags.only("4")).isEmpty();
    assertThat(EntityTags.only("*")).isEmpty();
  }
}
