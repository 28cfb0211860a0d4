package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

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
    older = backUp().get("backup").asString();
    newer = backUp().get("backup").asString();
    aws.objects.put(LEFTOVER, new byte[32 << 20]);
    aws.quota = 0;
  }

  private JsonNode backUp() {
    return cli.run("backup", TARGET, "--json").done();
  }

  private List<String> names() {
    return cli.run("backup", "list", TARGET, "--json").json().stream()
        .map(backup -> backup.get("backup").asString())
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

    assertThat(made.get("deleted")).map(JsonNode::asString).containsExactly(older, newer);
    assertThat(names()).containsExactly(made.get("backup").asString());
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @Tag("extended")
  @ParameterizedTest
  @ValueSource(strings = {"--keep=2", "--json"})
  void backupThatDoesNotFitIsUploadedOnceAndLeavesNoFiles(String option) {
    aws.objects.remove(LEFTOVER);
    Set<String> files = leaveSpaceForOneFile();

    Cli.Result refused = cli.run("backup", TARGET, option);

    assertThat(refused.exit()).isOne();
    assertThat(refused.err())
        .containsOnlyOnce("that it had uploaded were deleted")
        .contains("The target is full")
        .doesNotContain("deleted the older backups");
    assertThat(refused.err().contains("pruning freed nothing")).isEqualTo(option.contains("keep"));
    assertThat(files()).isEqualTo(files);
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @Test
  void pruningKeepsTheUploadsForTheRetry() {
    leaveSpaceForOneFile();

    Cli.Result retried = cli.run("backup", TARGET, "--keep=2");

    assertThat(retried.exit()).isZero();
    assertThat(retried.err())
        .contains("deleted files that no backup needs; 32")
        .doesNotContain("that it had uploaded");
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @Test
  void failedBackupDeletesOnlyItsOwnFiles() {
    Set<String> files = leaveSpaceForOneFile();

    assertThat(cli.run("backup", TARGET).err()).contains("that it had uploaded were deleted");

    assertThat(files()).isEqualTo(files).contains(LEFTOVER);
  }

  @Test
  void failedBackupLeavesItsFilesToAConcurrentOne() {
    Set<String> files = leaveSpaceForOneFile();
    aws.objects.put("varve/marks/writes-" + UUID.randomUUID(), new byte[0]);

    Cli.Result refused = cli.run("backup", TARGET);

    assertThat(refused.err()).contains("remain in the target: another backup", "target is full");
    assertThat(files()).containsAll(files).hasSizeGreaterThan(files.size());
  }

  /** Returns the files so far. The bucket refuses writes only once it is over its quota. */
  private Set<String> leaveSpaceForOneFile() {
    cli.run("append", "--source", UUID.randomUUID().toString(), "--type", "T", "--json").done();
    aws.quota = aws.used();
    return files();
  }

  private Set<String> files() {
    return Set.copyOf(Sets.filter(aws.objects.keySet(), name -> name.contains("/files/")));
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
