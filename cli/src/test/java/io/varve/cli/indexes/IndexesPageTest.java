package io.varve.cli.indexes;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.testing.Elections;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/indexes.md} in one shell against a new demo cluster. */
@Tag("system")
@Elections
class IndexesPageTest {
  @Test
  void documentedCommandsWork(@TempDir Path directory) throws Exception {
    assertThat(new DocumentedCommands(directory).runBesideDemo("docs/indexes.md"))
        .containsSubsequence(
            "ready",
            "OrderPlaced",
            "SPRING",
            "\"data\":{\"coupon\":\"SPRING\"}",
            "erased",
            "dropped");
  }
}
