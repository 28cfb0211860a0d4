package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.BackupTargets;
import io.varve.backup.BackupWriter;
import io.varve.backup.Backups;
import io.varve.backup.NodeStore;
import io.varve.backup.Retention;
import io.varve.backup.S3Options;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.SharedCluster;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Backs up a running cluster, and checks the backups. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class BackupCommandTest {

  @TempDir Path root;

  private String target() {
    return root.resolve("target").toString();
  }

  private static JsonNode done(Cli.Result result) {
    assertThat(result.exit()).as(result.toString()).isZero();
    return result.onlyJson();
  }

  private static long append(Cli cli, String source) {
    return done(cli.run("append", "--json", "--source", source, "--type", "T"))
        .get("lastPosition")
        .asLong();
  }

  /**
   * Uses its own cluster: in a shared one, a compaction may replace the tables between two backups.
   */
  @Test
  void backupContainsAcknowledgedEventsAndNextIsIncremental() throws Exception {
    try (CliNodes nodes = new CliNodes(root)) {
      nodes.startAll();
      backUpTwice(nodes.cli());
    }
  }

  private void backUpTwice(Cli cli) throws Exception {
    String source = "backup-" + UUID.randomUUID();
    Path events = Files.writeString(root.resolve("events.jsonl"), events(source, 5_000));
    assertThat(cli.run("import", events.toString()).exit()).isZero();
    long position = append(cli, source);

    JsonNode first = done(cli.run("backup", target(), "--json"));
    assertThat(first.get("outcome").asString()).isEqualTo("complete");
    assertThat(first.get("head").asLong()).isGreaterThanOrEqualTo(position);
    assertThat(first.get("copiedBytes")).isEqualTo(first.get("bytes"));

    append(cli, source);
    JsonNode second = done(cli.run("backup", target(), "--json"));
    assertThat(second.get("node")).isEqualTo(first.get("node"));
    assertThat(second.get("copiedBytes").asLong()).isLessThan(first.get("bytes").asLong() / 2);

    for (JsonNode backup : List.of(first, second)) {
      String name = backup.get("backup").asString();
      JsonNode sound = done(cli.run("backup", "verify", target(), "--backup", name, "--json"));
      assertThat(sound.get("outcome").asString()).isEqualTo("sound");
      assertThat(sound.get("chainHash")).isEqualTo(backup.get("chainHash"));
    }
    assertThat(cli.run("backup", "list", target(), "--json").json().stream())
        .extracting(backup -> backup.get("backup"))
        .containsExactly(first.get("backup"), second.get("backup"));
    assertThat(cli.run("backup", "list", target()).out())
        .contains("BACKUP")
        .contains(second.get("backup").asString());

    JsonNode third = done(cli.run("backup", target(), "--keep", "1", "--json"));
    assertThat(third.get("deleted").toString())
        .isEqualTo("[" + first.get("backup") + "," + second.get("backup") + "]");
    assertThat(cli.run("backup", "verify", target()).out()).startsWith("sound: backup ");
  }

  private static String events(String source, int count) {
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < count; i++) {
      lines
          .append("{\"source\":\"")
          .append(source)
          .append("\",\"type\":\"T\",\"data\":\"")
          .append(UUID.randomUUID())
          .append("\"}\n");
    }
    return lines.toString();
  }

  @Test
  void concurrentBackupsUnderLoadPassVerification(Cli cli) throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    CompletableFuture<Long> appended =
        CompletableFuture.supplyAsync(() -> {
          String source = "load-" + UUID.randomUUID();
          long last = 0;
          while (!stop.get()) {
            last = append(cli, source);
          }
          return last;
        });

    Cli.Running one = cli.start("backup", target(), "--json", "--keep", "5");
    Cli.Running other = cli.start("backup", target(), "--json", "--keep", "5");
    JsonNode first = done(one.result().get());
    JsonNode second = done(other.result().get());
    stop.set(true);
    assertThat(appended.get()).isPositive();

    for (JsonNode backup : List.of(first, second)) {
      done(
          cli.run(
              "backup", "verify", target(), "--backup", backup.get("backup").asString(), "--json"));
    }
  }

  @Test
  void everyNodeReportsLastBackupTimeAndKeepsNoTemporaryCopy(Cli cli, TestCluster cluster) {
    long before = Instant.now().getEpochSecond();

    done(cli.run("backup", target(), "--json"));

    for (String address : cluster.adminAddresses()) {
      Eventually.holds(() -> lastBackup(address) >= before);
    }
    Eventually.holds(() -> copies(cluster.directory()) == 0);
  }

  private static long copies(Path data) {
    try (Stream<Path> files = Files.walk(data)) {
      return files.filter(file -> file.getParent().endsWith("copies")).count();
    } catch (IOException | UncheckedIOException e) {
      return -1; // A file was deleted during the walk.
    }
  }

  private static double lastBackup(String address) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + "/metrics")).build();
    try {
      return HttpClient.newHttpClient()
          .send(request, BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith("varve_backup_last_success_time_seconds "))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
          .sum();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void backupCopiesTheNodeOnlyAfterADeletionHasEnded(Cli cli) throws Exception {
    Path lease =
        Files.createFile(
            Files.createDirectories(root.resolve("target/marks"))
                .resolve("deletes-" + UUID.randomUUID()));
    Cli.Running backup = cli.start("backup", target(), "--json");
    Eventually.holds(() -> backup.err().contains("waiting for a deletion"));
    long position = append(cli, "during-deletion");

    Files.delete(lease);

    assertThat(done(backup.result().get()).get("head").asLong()).isGreaterThanOrEqualTo(position);
  }

  @Test
  void nodeWithCorruptTableIsSkipped() throws Exception {
    try (CliNodes nodes = new CliNodes(root)) {
      nodes.startAll();
      Cli cli = nodes.cli();
      Path events = Files.writeString(root.resolve("events.jsonl"), events("corrupted", 5_000));
      assertThat(cli.run("import", events.toString()).exit()).isZero();
      String node =
          done(cli.run("backup", target(), "--json", "--from", nodes.address(0)))
              .get("node")
              .asString();
      FileTrees.delete(root.resolve("target/files"));
      try (Stream<Path> files = Files.walk(nodes.data(0).resolve("store"))) {
        File table =
            files
                .map(Path::toFile)
                .filter(file -> file.getName().endsWith(".sst"))
                .max(Comparator.comparingLong(File::length))
                .orElseThrow();
        // A block of old events, which the node does not read.
        try (RandomAccessFile file = new RandomAccessFile(table, "rw")) {
          file.seek(file.length() / 2);
          file.writeUTF("corrupt");
        }
      }

      Cli.Result result = cli.run("backup", target(), "--json");

      assertThat(done(result).get("node").asString()).isNotEqualTo(node);
      assertThat(result.err()).contains("is damaged on the node", "Trying another node");
      done(cli.run("backup", "verify", target(), "--json"));
    }
  }

  @Test
  void verifyReportsCorruptFile(Cli cli) throws IOException {
    done(cli.run("backup", target(), "--json"));
    Path largest;
    try (Stream<Path> files = Files.list(root.resolve("target/files"))) {
      largest = files.max(Comparator.comparingLong(file -> file.toFile().length())).get();
    }
    byte[] content = Files.readAllBytes(largest);
    content[content.length / 2] ^= 1;
    Files.write(largest, content);

    Cli.Result result = cli.run("backup", "verify", target());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("files/" + largest.getFileName() + " is damaged");
  }

  @Test
  void verifyFailsIfPossiblyNewestManifestIsUnreadable(Cli cli) throws IOException {
    done(cli.run("backup", target(), "--json"));
    String cut = "29990101T000000.000Z-1";
    Files.writeString(root.resolve("target/backups/" + cut + ".json"), "{");

    refused(cli, 1, cut + ".json is not valid JSON", "backup", "verify", target());

    done(cli.run("backup", "delete", target(), "--backup", cut, "--json"));
    done(cli.run("backup", "verify", target(), "--json"));
  }

  @Test
  void clockAheadDoesNotExpireEarlierBackups(Cli cli, TestCluster cluster) throws Exception {
    String address = cluster.address("node-1");
    String good = done(cli.run("backup", target(), "--json")).get("backup").asString();
    try (BackupTarget at = BackupTargets.open(target(), Map.of(), S3Options.DEFAULTS);
        VarveClient client = VarveClient.builder().target(address).build();
        NodeStore store = NodeStore.begin(InternalClient.of(client).channel(address), false)) {
      Instant ahead = Instant.now().plus(Duration.ofDays(365));
      Backup made =
          new BackupWriter(at, "a test")
              .write(store, new Backups(at).list(broken -> {}), ahead, bytes -> {})
              .backup();

      new Retention(1, Optional.of(Duration.ofDays(30))).apply(at, made);

      assertThat(new Backups(at).names()).containsExactlyInAnyOrder(good, made.name());
    }
  }

  @Test
  void wrappedPermissionErrorKeepsItsReason() {
    IOException wrapped = new IOException("files/a", new AccessDeniedException("files/a"));

    assertThat(new BackupTargetOptions().failed(wrapped))
        .hasMessageEndingWith("files/a: permission denied");
  }

  @Test
  void invalidArgumentsAreReportedWithoutCreatingTarget(Cli cli) throws IOException {
    Path file = Files.writeString(root.resolve("file"), "");

    refused(cli, 2, "TARGET is missing", "backup");
    refused(cli, 2, "--keep must be 1 or more: 0", "backup", target(), "--keep", "0");
    refused(cli, 2, "--keep-days must be 1 or more: -1", "backup", target(), "--keep-days", "-1");
    refused(cli, 2, "--from: ", "backup", target(), "--from", "nowhere");
    refused(cli, 1, "cannot use " + file, "backup", file.toString());
    Path blocked = Files.createDirectory(root.resolve("blocked"));
    Files.createFile(blocked.resolve("logs"));
    refused(cli, 1, "logs: a file is in the way", "backup", blocked.toString());
    refused(cli, 2, "--scratch needs --data", "backup", target(), "--scratch", "x");
    refused(
        cli,
        1,
        "is not a node's data" + " directory",
        "backup",
        target(),
        "--data",
        root.toString());
    refused(cli, 2, "give either --log or --backup", "backup", "delete", target());
    refused(cli, 2, "'acme' is not an identity", "backup", "delete", target(), "--log=acme");
    refused(cli, 1, "there is no backup", "backup", "verify", target());
    refused(cli, 1, "there is no backup named x", "backup", "verify", target(), "--backup", "x");
    assertThat(cli.run("backup", "list", target()).out()).isEqualTo("no backups\n");
    assertThat(root.resolve("target")).doesNotExist();
  }

  private static void refused(Cli cli, int exit, String message, String... arguments) {
    Cli.Result result = cli.run(arguments);
    assertThat(result.exit()).as(result.toString()).isEqualTo(exit);
    assertThat(result.err()).contains(message);
  }
}
