package io.varve.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SystemSourceTest {
  @Test
  void unknownSystemSourceIsAdminOnlyAndIsImported() {
    assertThat(SystemSource.writerOf("_varve/later")).contains(SystemSource.Writer.ADMINISTRATOR);
    assertThat(SystemSource.writerOf("_varve")).isEmpty();
    assertThat(SystemSource.isImportedInto("default", "_varve/later")).isTrue();
  }

  @Test
  void authorizationSourcesNeitherExpireNorMove() {
    assertThat(SystemSource.values())
        .filteredOn(SystemSource::mayExpire)
        .containsExactly(
            SystemSource.TOKENS, SystemSource.INTENTS, SystemSource.VERDICTS, SystemSource.TIMERS);
    assertThat(SystemSource.isImportedInto("default", "_varve/access")).isFalse();
    assertThat(SystemSource.isImportedInto("default", "_varve/members")).isFalse();
  }
}
