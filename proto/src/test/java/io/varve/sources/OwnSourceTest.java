package io.varve.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OwnSourceTest {
  @Test
  void aNameThatALaterReleaseMayUseIsForAdministratorsAndIsImported() {
    assertThat(OwnSource.writerOf("_varve/later")).contains(OwnSource.Writer.ADMINISTRATOR);
    assertThat(OwnSource.writerOf("_varve")).isEmpty();
    assertThat(OwnSource.movesWithItsLog("_varve/later")).isTrue();
  }

  @Test
  void whatAllowsAnythingNeitherExpiresNorComesFromAnotherCluster() {
    assertThat(OwnSource.values())
        .filteredOn(OwnSource::mayExpire)
        .containsExactly(OwnSource.TOKENS, OwnSource.INTENTS, OwnSource.VERDICTS);
    assertThat(OwnSource.movesWithItsLog("_varve/access")).isFalse();
    assertThat(OwnSource.movesWithItsLog("_varve/members")).isFalse();
  }
}
