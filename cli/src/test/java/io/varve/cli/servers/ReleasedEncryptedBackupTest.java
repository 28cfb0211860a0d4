package io.varve.cli.servers;

import static io.varve.cli.servers.ReleasedNode.FIRST_KEY;
import static io.varve.cli.servers.ReleasedNode.ROTATED_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.servers.ReleasedNode.Form;
import io.varve.client.ListSharesOptions;
import io.varve.client.Share;
import io.varve.client.VarveClient;
import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Uses the encrypted target of a {@link ReleasedNode}. Between its two backups, the release rotated
 * the key, and gave, reduced and withdrew a share. From 0.9, it also erased fields.
 */
@Tag("integration")
class ReleasedEncryptedBackupTest {
  @TempDir Path directory;

  static Stream<Path> sets() {
    return Stream.of(Releases.newestDataSet());
  }

  @ParameterizedTest
  @MethodSource("sets")
  void keyFileFromBeforeTheRotationIsRefused(Path set) throws IOException {
    try (ReleasedNode node = new ReleasedNode(set, Form.BACKUP, directory)) {
      Cli.Result refused = node.restore(FIRST_KEY);

      assertThat(refused.exit()).isOne();
      assertThat(refused.err()).contains("which the key file lacks");
    }
  }

  @ParameterizedTest
  @MethodSource("sets")
  void backupFromBeforeTheRotationIsRestoredWithLaterWithdrawalsAndErasures(Path set)
      throws IOException {
    try (ReleasedNode node = new ReleasedNode(set, Form.BACKUP, directory)) {
      assertRestoreRepeatsLaterRemovals(node, "--backup=" + firstBackup(node, "backup"));
    }
  }

  @ParameterizedTest
  @MethodSource("sets")
  void pointInTimeRestoreRepeatsTheWithdrawalsAndErasuresThatItCuts(Path set) throws IOException {
    try (ReleasedNode node = new ReleasedNode(set, Form.BACKUP, directory)) {
      assertRestoreRepeatsLaterRemovals(node, "--until-time=" + firstBackup(node, "taken"));
    }
  }

  private static void assertRestoreRepeatsLaterRemovals(ReleasedNode node, String point)
      throws IOException {
    assertThat(node.restore(ROTATED_KEY, point).done().get("withdrawnAgain").asInt()).isEqualTo(2);
    node.start();
    try (VarveClient client = VarveClient.builder().target(node.address()).build()) {
      assertThat(client.log("shares").listShares(ListSharesOptions.all()).stream())
          .containsExactlyInAnyOrder(
              Share.with("kept").readAndAppend("projects/1/"),
              Share.with("reduced").read("projects/1/"),
              ReleasedNode.DEVICE.read("projects/2/"));
    }
    if (ReleasedErasedFields.areIn(node)) {
      ReleasedErasedFields.assertErased(node);
    }
  }

  @ParameterizedTest
  @MethodSource("sets")
  void nextBackupReusesTheReleasesFiles(Path set) throws IOException {
    try (ReleasedNode node = new ReleasedNode(set, Form.STOPPED, directory)) {
      node.start();

      JsonNode backup = node.onBackups(ROTATED_KEY, "backup").done();

      assertThat(backup.get("copiedBytes").asLong()).isLessThan(backup.get("bytes").asLong());
      String name = backup.get("backup").asString();
      JsonNode verified = node.onBackups(ROTATED_KEY, "backup", "verify", "--backup", name).done();
      assertThat(verified.get("outcome").asString()).isEqualTo("sound");
    }
  }

  private static String firstBackup(ReleasedNode node, String field) throws IOException {
    return ReleasedFiles.read(node.saved("first-backup.json")).get(field).asString();
  }
}
