package io.varve.cli.backup;

import static io.varve.testing.Manual.snippet;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.backup.BackupKeys;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.PageCommands;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs docs/backup-encryption.md, including its error cases. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class BackupEncryptionTest {
  @TempDir Path root;

  /** Runs a command, in which {@code ~} stands for the test's directory. */
  private Cli.Result run(Cli cli, int exit, String command) {
    Cli.Result result = cli.run(command.replace("~", root.toString()).split(" ", -1));
    assertThat(result.exit()).as("%s: %s", command, result).isEqualTo(exit);
    return result;
  }

  /** Returns the content of every file under a directory. */
  private static Map<Path, String> contents(Path directory) throws IOException {
    Map<Path, String> contents = new HashMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Files.readString(file, ISO_8859_1));
      }
    }
    return contents;
  }

  @Test
  void documentedCommandsWork(Cli cli) throws Exception {
    run(cli, 0, "append --source encrypted-page --type Restored");
    PageCommands page = new PageCommands(root);
    try (CliNodes restored = new CliNodes(root)) {
      for (String block :
          List.of(
              snippet("encryption-new-target"),
              snippet("encryption-restore"),
              snippet("encryption-rotate"))) {
        page.run(
            cli,
            block,
            line ->
                line.replace("/mnt/backups", root.toString())
                    .replaceAll("\\S+\\.key", root + "/$0")
                    .replace("node.yaml", restored.config(0).toString()));
      }
      restored.startAll();
      assertThat(run(restored.cli(), 0, "read --source encrypted-page").out()).contains("Restored");
    }
    assertThat(run(cli, 1, "backup list ~/vault --key-file ~/backup.key").err())
        .contains("use the newest key file");
  }

  @Test
  void restoreRepeatsLaterErasuresAndNothingIsPlainText() throws Exception {
    try (CliNodes nodes = new CliNodes(root)) {
      nodes.startAll();
      Cli cli = nodes.cli();
      run(cli, 0, "backup keygen --out ~/key");
      run(cli, 0, "log create acme-tenant");
      run(cli, 0, "append --log acme-tenant --source ada --type Erasable");
      run(cli, 0, "append --log acme-tenant --source bob --type Kept");
      Cli.Result first = run(cli, 0, "backup ~/target --key-file ~/key --json");
      assertThat(first.err()).contains("misses later erasures and revocations");
      run(cli, 0, "erase --log acme-tenant --source ada --reason request --yes");
      assertThat(run(cli, 0, "backup ~/target --key-file ~/key").err()).doesNotContain("Warning");

      String older = " ~/target --key-file ~/key --backup " + first.done().get("backup").asString();
      run(cli, 0, "log restore --from acme-tenant --as copy --exact" + older);
      assertThat(run(cli, 0, "read --log copy").out()).contains("Kept").doesNotContain("Erasable");
      run(cli, 0, "backup delete" + older);

      run(cli, 0, "backup ~/plain");
      for (String word : List.of("acme-tenant", "chainHash", "rocksdb")) {
        assertThat(contents(root.resolve("plain")).values()).anyMatch(file -> file.contains(word));
        assertThat(contents(root.resolve("target")).values())
            .noneMatch(file -> file.contains(word));
      }
    }
  }

  @Test
  void wrongOrMissingKeyChangesNothing(Cli cli) throws Exception {
    run(cli, 0, "backup keygen --out ~/key");
    run(cli, 0, "backup keygen --out ~/wrong");
    run(cli, 0, "backup ~/target --key-file ~/key");
    run(cli, 0, "backup ~/plain");
    try (CliNodes stopped = new CliNodes(root)) {
      Path config = stopped.config(0);
      Map<Path, String> before = contents(root);
      for (String command :
          List.of(
              "backup --keep 1",
              "backup list",
              "backup verify",
              "backup delete --backup any",
              "log restore --from a --as b",
              "restore --config " + config)) {
        assertThat(run(cli, 1, command + " ~/target").err())
            .contains("it is encrypted; pass its key");
        assertThat(run(cli, 1, command + " ~/target --key-file ~/wrong").err())
            .contains("which the key file lacks");
        assertThat(run(cli, 1, command + " ~/plain --key-file ~/key").err())
            .contains("it holds unencrypted files");
      }
      assertThat(run(cli, 2, "backup --key-file ~/key verify ~/plain").err())
          .contains("--key-file must come after 'verify'");
      assertThat(
              run(cli, 0, "--deadline 1m backup --json --scratch ~/x list ~/plain").err().strip())
          .isEqualTo("Warning: --scratch is ignored before 'list'");
      assertThat(contents(root)).isEqualTo(before);
    }
  }

  @Test
  void plainFilesInAnEncryptedTargetAreReportedAndStopBackups(Cli cli) throws Exception {
    run(cli, 0, "backup keygen --out ~/key");
    run(cli, 0, "backup ~/target --key-file ~/key");
    run(cli, 0, "backup ~/plain");
    Files.move(root.resolve("plain/files"), root.resolve("target/files"));

    Cli.Result verified = run(cli, 0, "backup verify ~/target --key-file ~/key");
    assertThat(verified.out()).contains("sound");
    assertThat(verified.err()).contains("also holds plain text");
    assertThat(run(cli, 1, "backup ~/target --key-file ~/key").err())
        .contains("it holds unencrypted files");
  }

  @Test
  void formerKeyChangesNothingEvenWithoutTheNewKeysMarker(Cli cli) throws Exception {
    run(cli, 0, "backup keygen --out ~/key");
    run(cli, 0, "backup keygen --rotate ~/key --out ~/new");
    run(cli, 0, "backup ~/target --key-file ~/key");
    run(cli, 0, "backup ~/target --key-file ~/new");
    Files.delete(
        root.resolve("target/encrypted-keys/" + BackupKeys.read(root.resolve("new")).primaryId()));
    Map<Path, String> before = contents(root);

    assertThat(run(cli, 1, "backup ~/target --key-file ~/key --keep 1").err())
        .contains("no backup was made", "which the key file lacks");
    assertThat(contents(root)).isEqualTo(before);
  }

  @Test
  void plainFilesAreReportedAndStopBackupsUntilDeleted(Cli cli) throws Exception {
    run(cli, 0, "backup keygen --out ~/key");
    run(cli, 0, "backup ~/target --key-file ~/key");
    Path plain =
        Files.createFile(
            Files.createDirectory(root.resolve("target/files")).resolve("a".repeat(64)));

    assertThat(run(cli, 0, "backup list ~/target --key-file ~/key").err())
        .contains("plain text, such as files/a");
    run(cli, 1, "backup ~/target --key-file ~/key");

    Files.delete(plain);
    assertThat(run(cli, 0, "backup ~/target --key-file ~/key").err()).doesNotContain("plain text");
  }

  @Test
  void keyFileIsPrivateAndNeverOverwrittenOrQuoted(Cli cli) throws Exception {
    run(cli, 0, "backup keygen --out ~/key");
    Path file = root.resolve("key");
    String key = Files.readString(file);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(run(cli, 1, "backup keygen --rotate ~/key --out ~/key").err())
        .contains("never overwritten");
    assertThat(file).hasContent(key);
    run(cli, 2, "backup keygen");
    assertThat(run(cli, 1, "backup keygen --out ~/absent/key").err())
        .contains("its directory does not exist");

    String secret = Cli.json(key).at("/key/0/keyData/value").asString();
    for (String bad :
        List.of(
            "",
            "{}",
            "[]",
            "{\"key\":[]}",
            secret,
            key.substring(0, key.length() - 9),
            key.replace("TINK", "RAW"),
            key.replace("ENABLED", "DISABLED"),
            key.replace(secret, "A"),
            key.replace(secret, "AAAA"),
            key.replace('"' + secret + '"', "null"),
            key.replace("AesGcmKey", "Other"))) {
      Files.writeString(file, bad);
      assertThat(run(cli, 1, "backup ~/target --key-file ~/key").err())
          .contains("not a Tink keyset")
          .doesNotContain(secret);
    }
    assertThat(run(cli, 1, "backup ~/target --key-file ~/absent").err()).contains("absent");
    assertThat(root.resolve("target")).doesNotExist();
  }
}
