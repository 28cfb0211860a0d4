package io.varve.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.ConfigValue.Scalar;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class YamlReaderTest {
  private static ConfigValue valueOf(String yaml) {
    return YamlReader.value(yaml, "flag");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "yes", "No", "on", "OFF", "True", "010", "09", "0x1F", "1_000", "1e3", "1:30", "${HOME}"
      })
  void scalarKeepsItsText(String text) {
    assertThat(valueOf(text)).isEqualTo(new Scalar(text, "flag"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "~", "null", "Null", "NULL"})
  void nullIsEmptyUnlessQuoted(String text) {
    assertThat(valueOf(text)).isEqualTo(new Scalar("", "flag"));
    assertThat(valueOf("'" + text + "'")).isEqualTo(new Scalar(text, "flag"));
  }

  @Test
  void emojiMayCrossTheParsersBuffer() {
    for (int length = 1_020; length < 1_030; length++) {
      String text = "x".repeat(length) + "😀";
      assertThat(valueOf(text)).isEqualTo(new Scalar(text, "flag"));
    }
  }
}
