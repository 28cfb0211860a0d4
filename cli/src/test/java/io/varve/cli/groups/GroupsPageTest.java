package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.testing.Elections;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/groups.md} in one shell against a new demo cluster. */
@Tag("system")
@Elections
class GroupsPageTest {
  @TempDir Path directory;

  @Test
  void documentedCommandsWork() throws Exception {
    assertThat(new DocumentedCommands(directory).runBesideDemo("docs/groups.md"))
        .containsSubsequence(
            "mailer: created",
            "\"source\":\"order-1\"",
            "1 parked source with 1 event",
            "exit code 1: no address",
            "1 parked source resumed",
            "thumbnails: created",
            "\"source\":\"photo-2\"",
            "1 parked source with 1 event",
            "was lost before it answered",
            "skipped",
            "appended at position",
            "done before",
            "\"source\":\"order-3\"",
            "\"late\":[]",
            "the filter applies after position",
            "mailer: deleted")
        .containsPattern("photo-1 .* 4 .*was lost")
        .containsPattern("\"confirmed\":\\[\\d+]");
  }
}
