package io.varve.cli.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.testing.Elections;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/schemas.md} in one shell against a new demo cluster. */
@Tag("system")
@Elections
class SchemasPageTest {

  @Test
  void documentedCommandsWork(@TempDir Path directory) throws Exception {
    assertThat(new DocumentedCommands(directory).runBesideDemo("docs/schemas.md"))
        .containsSubsequence(
            "1 checked, 1 invalid",
            "minimum",
            "SeatSold, generation 1: added; the mode is enforce",
            "append.events[0] (SeatSold) breaks the rule \"required\" at \"/price\"",
            "appended at position",
            "the mode is closed",
            "SeatSold",
            "\"pointer\":\"/seat\",\"rule\":\"pattern\"");
  }
}
