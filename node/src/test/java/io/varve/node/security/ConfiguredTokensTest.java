package io.varve.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class ConfiguredTokensTest {
  private static final String FIRST = "0123456789abcdef0123456789abcdef";
  private static final String SECOND = "fedcba9876543210fedcba9876543210";

  @Test
  void eachListGivesItsRights() {
    var tokens =
        new ConfiguredTokens(
            ConfiguredTokens.hashes(List.of(AccessToken.hashOf("a").toUpperCase(Locale.ROOT))),
            ConfiguredTokens.hashes(List.of(AccessToken.hashOf("b"))),
            ConfiguredTokens.hashesOf(List.of(FIRST, SECOND)),
            ConfiguredTokens.DEFAULT_GRACE);

    assertThat(tokens.grantOf(AccessToken.hashOf("a"))).contains(Grant.CONFIGURED_ADMINISTRATOR);
    assertThat(tokens.grantOf(AccessToken.hashOf("b"))).contains(Grant.CONFIGURED_BACKUP);
    assertThat(tokens.grantOf(AccessToken.hashOf(FIRST))).contains(Grant.CONFIGURED_GATEWAY);
    assertThat(tokens.grantOf(AccessToken.hashOf(SECOND))).contains(Grant.CONFIGURED_GATEWAY);
    assertThat(tokens.grantOf(AccessToken.hashOf(FIRST + "0"))).isEmpty();
    assertThat(tokens.grantOf(AccessToken.hashOf(""))).isEmpty();
  }

  @Test
  void tokenInPlaceOfItsHashIsRejectedWithoutShowingIt() {
    String secret = AccessToken.newSecret();
    assertThatThrownBy(() -> ConfiguredTokens.hashes(List.of(secret)))
        .hasMessageContaining("SHA-256")
        .hasMessageNotContaining(secret);
  }

  @Test
  void unfitGatewayTokenIsRejectedWithoutShowingIt() {
    String tooShort = SECOND.substring(1);
    assertThatThrownBy(() -> ConfiguredTokens.hashesOf(List.of(FIRST, tooShort)))
        .hasMessage("token 2 has 31 characters; a token must have 32 to 512");
    assertThatThrownBy(() -> ConfiguredTokens.hashesOf(List.of("a".repeat(513))))
        .hasMessageContaining("513 characters");
    for (String bad : List.of(" ", ",", "\n", "é")) {
      assertThatThrownBy(() -> ConfiguredTokens.hashesOf(List.of(FIRST + bad)))
          .hasMessageStartingWith("token 1 has a character")
          .hasMessageNotContaining(FIRST);
    }
    assertThat(ConfiguredTokens.hashesOf(List.of("a".repeat(512)))).hasSize(1);
  }
}
