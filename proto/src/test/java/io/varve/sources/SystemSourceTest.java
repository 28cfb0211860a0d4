package io.varve.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SystemSourceTest {
  @Test
  void unknownSystemSourceIsAdminOnlyAndMovesWithItsLog() {
    assertThat(SystemSource.writerOf("_varve/later")).contains(SystemSource.Writer.ADMINISTRATOR);
    assertThat(SystemSource.writerOf("_varve")).isEmpty();
    assertThat(SystemSource.movesWithItsLog("_varve/later")).isTrue();
  }

  @Test
  void authorizationSourcesNeitherExpireNorMove() {
    assertThat(SystemSource.values())
        .filteredOn(SystemSource::mayExpire)
        .containsExactly(
            SystemSource.TOKENS, SystemSource.INTENTS, SystemSource.VERDICTS, SystemSource.TIMERS);
    assertThat(SystemSource.movesWithItsLog("_varve/access")).isFalse();
    assertThat(SystemSource.movesWithItsLog("_varve/members")).isFalse();
  }
}
