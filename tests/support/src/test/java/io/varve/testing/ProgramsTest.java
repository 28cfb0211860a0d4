package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProgramsTest {
  @Test
  void missingProgramFailsWithItsName() {
    assertThatThrownBy(() -> Programs.find("no-such-program"))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("'no-such-program'");
    assertThatThrownBy(() -> Programs.run(List.of("no-such-program", "--version")))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Cannot run program \"no-such-program\"");
  }
}
