package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.SharedCluster;
import io.varve.gateway.identity.ClientKeyPair;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Backs up a running cluster, and bootstraps another from the backup. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class RestoreCommandTest {

  @TempDir Path root;
  private CliNodes nodes;

  @BeforeEach
  void prepare() {
    nodes = new CliNodes(root);
  }

  @AfterEach
  void stop() throws Exception {
    nodes.close();
  }

  private String target() {
    return root.resolve("target").toString();
  }

  private static JsonNode done(Cli.Result result) {
    assertThat(result.exit()).as(result.toString()).isZero();
    return result.onlyJson();
  }

  @Test
  void restoreBootstrapsNewClusterFromBackup(Cli cli) throws Exception {
    String source = "restore-" + UUID.randomUUID();
    String id = UUID.randomUUID().toString();
    JsonNode original = done(append(cli, source, id));
    done(append(cli, source + "-later", UUID.randomUUID().toString()));
    JsonNode backup = done(cli.run("backup", target(), "--json"));
    done(append(cli, source, UUID.randomUUID().toString()));

    JsonNode earlier = done(restore("--until-time", original.get("recorded").asString(), "--json"));
    assertThat(earlier.get("position")).isEqualTo(original.get("lastPosition"));
    assertThat(earlier.get("leftOut").asLong())
        .isEqualTo(backup.get("head").asLong() - original.get("lastPosition").asLong());
    nodes.loseDisk(0);

    JsonNode result =
        done(cli.run("restore", target(), "--config", nodes.config(1).toString(), "--json"));

    assertThat(result.get("position")).isEqualTo(backup.get("head"));
    assertThat(result.get("chainHash")).isEqualTo(backup.get("chainHash"));
    assertThat(result.get("formerLogIdentity")).isEqualTo(backup.get("logIdentity"));

    nodes.start(1);
    nodes.awaitReads(1);
    Cli restored = nodes.cli();
    // An attempt in flight at the deadline has an unknown outcome, and a less specific message.
    Eventually.value(
        () -> {
          Cli.Result early =
              restored.run(
                  "append",
                  "--target=" + nodes.address(1),
                  "--source=early",
                  "--type=T",
                  "--deadline=2");
          assertThat(early.exit()).as(early.toString()).isIn(4, 5);
          return early;
        },
        early ->
            early.exit() == 4
                && early.err().contains("until a majority of the members votes: 1 of 3 do"));

    nodes.startAll();
    JsonNode again = done(append(restored, source, id));
    assertThat(again.get("replayed").asBoolean()).isTrue();
    assertThat(again.get("firstPosition")).isEqualTo(original.get("firstPosition"));
    assertThat(again.get("recorded")).isEqualTo(original.get("recorded"));
    JsonNode next = done(append(restored, source, UUID.randomUUID().toString()));
    assertThat(next.get("versions").get(source).asLong()).isEqualTo(2);
    assertThat(restored.run("verify").exit()).isZero();
  }

  @Test
  void pointInTimeRestoreAppliesToEveryLog() throws Exception {
    try (CliNodes former = new CliNodes(Files.createDirectory(root.resolve("former")))) {
      former.startAll();
      Cli cli = former.cli();
      assertThat(cli.run("log", "create", "a", "late", "gone").exit()).isZero();
      String id = UUID.randomUUID().toString();
      JsonNode kept = done(append(cli.with("VARVE_LOG", "a"), "s", id));
      for (String log : List.of("a", "late", "gone")) {
        done(append(cli.with("VARVE_LOG", log), "s", UUID.randomUUID().toString()));
      }
      done(cli.run("log", "drop", "gone", "--yes", "--json"));
      JsonNode before = done(cli.run("log", "describe", "a", "--json"));
      done(cli.run("backup", target(), "--json"));
      former.stop();

      assertThat(refusal("--until-position", "1")).contains("3 logs", "specify a time");
      done(restore("--until-time", kept.get("recorded").asString(), "--json"));
      nodes.startAll();

      Cli restored = nodes.cli().with("VARVE_LOG", "a");
      assertThat(done(append(restored, "s", id)).get("replayed").asBoolean()).isTrue();
      assertThat(restored.run("read", "--source=s", "--json").json()).hasSize(1);
      assertThat(restored.run("read", "--source=s", "--log=late", "--json").json()).isEmpty();
      assertThat(done(restored.run("log", "describe", "a", "--json")).get("logIdentity"))
          .isNotEqualTo(before.get("logIdentity"));
      assertThat(restored.run("log", "create", "gone").err()).contains("cannot be reused");
      assertThat(restored.run("verify").exit()).isZero();
    }
  }

  @Test
  void clientRevokedAfterBackupStaysRevokedAfterRestore(Cli cli) throws Exception {
    String client = ClientKeyPair.generate().publicKey().clientId();
    String before = done(cli.run("backup", target(), "--json")).get("backup").asString();
    done(cli.run("token", "revoke", "--client=" + client, "--json"));
    done(cli.run("backup", target(), "--json"));

    assertThat(done(restore("--json")).get("revokedAgain").asInt()).isZero();
    nodes.loseDisk(0);
    assertThat(done(restore("--backup", before, "--json")).get("revokedAgain").asInt()).isOne();
    nodes.start(0);
    nodes.awaitReads(0);
    JsonNode record =
        done(
            new Cli()
                .run(
                    "read",
                    "--source=_varve/identity",
                    "--backward",
                    "--limit=1",
                    "--target",
                    nodes.address(0),
                    "--json"));
    assertThat(record.get("key").asString()).isEqualTo("client/" + client);
    assertThat(record.at("/data/status").asString()).isEqualTo("revoked");

    Path file = FileTrees.children(root.resolve("target/revocations")).get(0);
    Files.writeString(file, "rot", StandardOpenOption.APPEND);
    assertThat(refusal()).startsWith("revocations/" + file.getFileName() + " is damaged");
  }

  @Test
  void userWhoseRevocationARestoreRepeatsCanBeReadmitted(Cli cli) throws Exception {
    String before = done(cli.run("backup", target(), "--json")).get("backup").asString();
    done(cli.run("token", "revoke", "--user=bob", "--json"));
    done(cli.run("backup", target(), "--json"));
    done(restore("--backup", before, "--json"));
    nodes.startAll();
    Cli restored = nodes.cli();
    assertThat(restored.run("token", "list", "--user=bob").out()).contains("revoked");

    done(restored.run("token", "readmit", "--user=bob", "--json"));

    assertThat(restored.run("token", "list", "--user=bob").out()).doesNotContain("revoked");
  }

  private static Cli.Result append(Cli cli, String source, String id) {
    return cli.run(
        "append", "--json", "--source", source, "--type", "T", "--append-id", id, "--data", "1");
  }

  @Test
  void failedRestoreReportsReason(Cli cli) throws Exception {
    assertThat(refusal("--backup", "none")).isEqualTo("there is no backup named none");
    assertThat(refusal()).isEqualTo("there is no backup");
    append(cli, "restore-" + UUID.randomUUID(), UUID.randomUUID().toString());
    JsonNode backup = done(cli.run("backup", target(), "--json"));
    String name = backup.get("backup").asString();
    long head = backup.get("head").asLong();

    assertThat(refusal("--until-position", Long.toString(head + 1)))
        .isEqualTo(
            "cannot restore %s: position %d is not in this backup, which ends at %d"
                .formatted(name, head + 1, head));
    assertThat(refusal("--until-time", "2020-01-01T00:00:00Z"))
        .isEqualTo("cannot restore " + name + ": no event of this backup is that old");
    assertThat(refusal("--until-time", "2220-01-01T00:00:00Z"))
        .startsWith("backup " + name + " was taken before that, at ");
    assertThat(restore("--until-time", "noon").exit()).isEqualTo(2);
    assertThat(restore("--until-position", "0").exit()).isEqualTo(2);
    assertThat(nodes.data(0)).isEmptyDirectory();

    Files.writeString(nodes.data(0).resolve("notes"), "mine");
    assertThat(refusal())
        .isEqualTo("cannot restore " + name + ": " + nodes.data(0) + " is not empty: it has notes");
    Files.delete(nodes.data(0).resolve("notes"));

    Path later = Files.writeString(root.resolve("target/backups/29990101T000000.000Z-9.json"), "{");
    Cli.Result passedOver = restore();
    assertThat(passedOver.exit()).isOne();
    assertThat(passedOver.err()).contains("may be the latest", "--backup " + name);
    Cli.Result named = restore("--backup", name);
    assertThat(named.exit()).isZero();
    assertThat(named.err()).containsOnlyOnce("29990101T000000.000Z-9");
    FileTrees.children(nodes.data(0)).forEach(FileTrees::delete);
    Path earlier = Files.move(later, later.resolveSibling("19990101T000000.000Z-9.json"));
    Path foreign = Files.copy(earlier, later.resolveSibling("notes.json"));
    assertThat(restore().exit()).isZero();
    FileTrees.children(nodes.data(0)).forEach(FileTrees::delete);
    Files.delete(earlier);
    Files.delete(foreign);

    Path chunk;
    try (Stream<Path> chunks = Files.list(root.resolve("target/files"))) {
      chunk = chunks.findFirst().orElseThrow();
    }
    Files.delete(chunk);
    assertThat(refusal())
        .startsWith("backup " + name + " is broken: files/" + chunk.getFileName() + " is missing");
    assertThat(nodes.data(0)).isEmptyDirectory();
  }

  private Cli.Result restore(String... options) throws IOException {
    return new Cli()
        .run(
            Stream.concat(
                    Stream.of("restore", target(), "--config", nodes.config(0).toString()),
                    Stream.of(options))
                .toArray(String[]::new));
  }

  private String refusal(String... options) throws IOException {
    Cli.Result result = restore(options);
    assertThat(result.exit()).as(result.toString()).isEqualTo(1);
    assertThat(result.err()).startsWith("varve: ");
    return result.err().substring("varve: ".length()).replaceFirst("( \\[.*])?\n$", "");
  }
}
