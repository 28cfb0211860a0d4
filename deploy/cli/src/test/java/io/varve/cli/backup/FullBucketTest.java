package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The backup commands on a bucket that holds two backups, and is over its quota. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class FullBucketTest {
  private static final String TARGET = "s3://backups/varve";
  private static final String LEFTOVER = "varve/files/" + "0".repeat(64);

  @AutoClose private MockAws aws;
  private Cli cli;
  private String older;
  private String newer;

  @BeforeEach
  void fillBucket(Cli unconfigured) throws IOException {
    aws = new MockAws();
    cli = unconfigured.with(aws.environment());
    older = backUp().get("backup").asText();
    newer = backUp().get("backup").asText();
    aws.objects.put(LEFTOVER, new byte[32 << 20]);
    aws.quota = 0;
  }

  private JsonNode backUp() {
    return cli.run("backup", TARGET, "--json").done();
  }

  private List<String> names() {
    return cli.run("backup", "list", TARGET, "--json").json().stream()
        .map(backup -> backup.get("backup").asText())
        .toList();
  }

  @Test
  void failedBackupNamesTheRemedyWhichFreesSpace() {
    aws.quota = aws.used() - 1;
    Cli.Result refused = cli.run("backup", TARGET);
    assertThat(refused.exit()).isOne();
    assertThat(refused.err()).contains("QuotaExceeded", "free space with 'varve backup delete'");

    cli.run("backup", "delete", TARGET, "--backup", older, "--json").done();

    assertThat(names()).containsExactly(newer);
    backUp();
  }

  @Test
  void unusedFilesAreDeletedWithoutABackup() {
    JsonNode result = cli.run("backup", "delete", TARGET, "--unused", "--json").done();

    assertThat(result.get("freedBytes").asLong()).isEqualTo(32 << 20);
    assertThat(aws.objects).doesNotContainKey(LEFTOVER);
    assertThat(names()).containsExactly(older, newer);
  }

  @Test
  void keepPrunesFirstAndBacksUpAgain() {
    aws.quota = aws.used() - 1;

    JsonNode made = cli.run("backup", TARGET, "--keep=1", "--json").done();

    assertThat(made.get("deleted")).map(JsonNode::asText).containsExactly(older, newer);
    assertThat(names()).containsExactly(made.get("backup").asText());
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @Test
  void damagedLatestBackupStopsThePruning() {
    aws.objects.replaceAll((name, data) -> name.contains("/files/") ? new byte[data.length] : data);

    Cli.Result refused = cli.run("backup", TARGET, "--keep=1");

    assertThat(refused.err()).contains("nothing was pruned", "is damaged", "The target is full");
    assertThat(names()).containsExactly(older, newer);
  }

  @Test
  void backupThatDoesNotFitIsNotCountedAsKept() {
    Cli.Result refused = cli.run("backup", TARGET, "--keep=2");

    assertThat(refused.exit()).isOne();
    assertThat(refused.err()).contains("The target is full");
    assertThat(names()).containsExactly(older, newer);
  }

  @Test
  void backupThatIsRefusedForAnotherReasonPrunesNothing() {
    Cli.Result refused = cli.with("VARVE_S3_SSE", "AES256").run("backup", TARGET, "--keep=1");

    assertThat(refused.err()).contains("AccessDenied");
    assertThat(aws.objects).containsKey(LEFTOVER);
    assertThat(names()).containsExactly(older, newer);
  }

  @Test
  void verifyAndRestoreNeedNoWrite(@TempDir Path directory) throws Exception {
    cli.run("backup", "verify", TARGET, "--json").done();
    try (CliNodes nodes = new CliNodes(directory)) {
      cli.run("restore", TARGET, "--config", nodes.config(1).toString(), "--json").done();
    }
  }
}
