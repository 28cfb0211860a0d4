package io.varve.cli.shares;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.testing.Elections;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/sharing.md} in one shell against a new demo cluster. */
@Tag("system")
@Elections
class SharingPageTest {
  @Test
  void documentedCommandsWork(@TempDir Path directory) throws Exception {
    assertThat(new DocumentedCommands(directory).runBesideDemo("docs/sharing.md"))
        .containsSubsequence(
            "shared projects/7/ with user alice",
            "user bob  projects/7/  read",
            "user bob has no share of projects/7/ now");
  }
}
