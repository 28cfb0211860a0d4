package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClaimPrefixesTest {
  private static final ClaimPrefixes PREFIXES =
      new ClaimPrefixes(List.of("t/{claim:tenant}/{sub}/"));

  @Test
  void onlyUnambiguousClaimValuesYieldPrefixes() {
    assertThat(
            PREFIXES.of(
                Map.of("sub", "u", "tenant", List.of("a", 7L, "a/b", "", "{client}", true)),
                why -> {}))
        .containsExactly("t/a/u/", "t/7/u/");
    assertThat(PREFIXES.of(Map.of("sub", "u"), why -> {})).isEmpty();
  }

  @Test
  void templateEndsInASeparatorOrAClientId() {
    assertThatThrownBy(() -> new ClaimPrefixes(List.of("users/{sub}/notes")))
        .hasMessageContaining("end it with a separator");
    assertThat(new ClaimPrefixes(List.of("*", "users/{sub}/{client}")).templates()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"users/{sub}", "users/{sub}x", "{sub}{claim:a}/", "users/{user}/"})
  void unknownOrUnseparatedPlaceholderIsRejected(String template) {
    assertThatThrownBy(() -> new ClaimPrefixes(List.of(template)))
        .hasMessageContaining("followed by a separator");
  }
}
