package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IdentityOptionsTest {
  private final IdentityOptions options = IdentityOptions.keys(Path.of("keys.json"));

  @Test
  void defaultGrantsCoverOnlyClientsOwnPrefix() {
    assertThat(options.selfRegistration()).isFalse();
    assertThat(options.createSigningKeys()).isFalse();
    assertThat(options.defaultGrants().read()).containsExactly("clients/{client}/");
    assertThat(options.defaultGrants().append()).containsExactly("clients/{client}/");
  }

  @Test
  void invalidOptionErrorStatesConstraint() {
    for (String audience : List.of("", "a b", "\u00e4", "x".repeat(201))) {
      assertThatThrownBy(() -> options.toBuilder().audience(audience).build())
          .hasMessageContaining("audience must be 1 to 200 printable ASCII characters");
    }
    assertThatThrownBy(() -> options.toBuilder().signingKeys(Optional.empty()).build())
        .hasMessageContaining("signingKeys must name a file")
        .hasMessageContaining("varve token keygen");
  }
}
