package io.varve.cli.removal;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.cli.PageCommands;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.ByteSearch;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Runs docs/personal-data.md on three nodes, and searches their files for the erased bytes. */
@Timeout(400)
@Tag("integration")
class PersonalDataPageTest {

  @TempDir Path directory;

  private final Random random = new Random(28);
  private final List<String> personal = new ArrayList<>();
  private final String kept = ByteSearch.marker(random);

  private String secret() {
    personal.add(ByteSearch.marker(random));
    return personal.get(personal.size() - 1);
  }

  private NewEvent aboutThePerson(String source) {
    return NewEvent.builder(source, secret())
        .data('"' + secret() + '"')
        .metadata('"' + secret() + '"')
        .tags("customer:7", secret())
        .key(secret())
        .id(secret())
        .streamId(secret())
        .build();
  }

  private void assertNowhere(Path below) throws IOException {
    assertThat(ByteSearch.filesWith(below, kept)).as("what was not erased").isNotEmpty();
    for (String marker : personal) {
      assertThat(ByteSearch.filesWith(below, marker))
          .as("marker %d", personal.indexOf(marker))
          .isEmpty();
    }
  }

  @Test
  void erasedDataIsPurgedFromAllFilesAndStaysErasedAfterRestore() throws IOException {
    PageCommands page = new PageCommands(directory);
    Path data = Files.createDirectory(directory.resolve("nodes"));
    String backups = directory.resolve("backups").toString();
    String old;
    String noted;
    try (CliNodes nodes =
        new CliNodes(data).with(Map.of("VARVE_TUNING_SNAPSHOT_LOG_BYTES", "1MiB"))) {
      nodes.startAll();
      Cli cli = nodes.cli();
      fill(nodes);
      old = cli.run("backup", backups, "--json").done().get("backup").asString();
      noted = cli.run("verify", "--json").done().at("/nodes/0/chainHash").asString();
      long head = cli.run("head", "--json").done().get("head").asLong();
      awaitInEveryKindOfFile(nodes);

      nodes.stop(2);
      List<String> erased = page.run(cli, snippet("erasure-erase"));
      assertThat(erased.get(0)).startsWith("would erase 2 events of 1 source: customer-7");
      assertThat(erased.get(1)).startsWith("erased 2 events of 1 source");
      assertThat(erased.get(2)).startsWith("erased 1 event of 1 source: order-1");
      cli.run("erase", "--log=tenant-staying", "--position=1", "--reason=asked", "--yes", "--json")
          .done();
      cli.run("log", "drop", "tenant-leaving", "--yes", "--json").done();
      assertThat(cli.run("read", "--source=customer-7", "--json").json())
          .extracting(event -> event.get("type").asString())
          .containsExactly("_varve/Erased", "_varve/Erased", "_varve/ErasureNotice");

      Cli.Result pending =
          Eventually.value(
              () -> cli.run("erase", "status", "--wait", "--patience=5s", "--json"),
              result -> result.onlyJson().get("pending").size() == 1);
      assertThat(pending.exit()).isEqualTo(4);
      assertThat(pending.onlyJson().at("/pending/0/id").asString()).isEqualTo("n3");
      assertThat(ByteSearch.filesWith(nodes.data(2), personal.get(0))).isNotEmpty();

      nodes.startAll();
      assertThat(page.run(cli, snippet("erasure-status")).get(0))
          .startsWith("gone:")
          .contains("No backup has recorded it yet");
      assertNowhere(data);

      cli.run("log", "restore", backups, "--from=tenant-staying", "--as=tenant-copy", "--json")
          .done();
      assertThat(cli.run("read", "--log=tenant-copy", "--json").onlyJson().get("source").asString())
          .isEqualTo("other");
      cli.run("backup", directory.resolve("fresh").toString(), "--json").done();
      assertNowhere(directory.resolve("fresh"));
      page.run(cli, snippet("erasure-backup"));
      assertThat(cli.run("erase", "status").out()).contains("A backup has recorded it");
      assertThat(cli.run("backup", "verify", backups).exit()).isZero();
      assertThat(page.run(cli, snippet("erasure-verify")).get(0))
          .contains("equal", "erased: 3, expired: 0; the chain is unbroken from position 1");

      nodes.stop();
      JsonNode inspected =
          cli.run("inspect", nodes.data(2).toString(), "--position=" + head, "--json").done();
      assertThat(inspected.get("chainHash").asString()).isEqualTo(noted);

      IntStream.range(0, 3).forEach(nodes::loseDisk);
      String config = "--config=" + nodes.config(0);
      JsonNode restored = cli.run("restore", backups, config, "--backup=" + old, "--json").done();
      assertThat(restored.get("erasedAgain").asInt()).isEqualTo(4);
      assertThat(restored.get("droppedAgain").toString()).isEqualTo("[\"tenant-leaving\"]");
      assertNowhere(data);
      cli.run("inspect", nodes.data(0).toString(), "--json").done();

      nodes.loseDisk(0);
      assertThat(
              cli.run(
                      "restore",
                      backups,
                      config,
                      "--backup=" + old,
                      "--spare=tenant-leaving",
                      "--json")
                  .done()
                  .get("droppedAgain"))
          .isEmpty();
      nodes.startAll();
      assertThat(cli.run("read", "--log=tenant-leaving").out()).contains("theirs");
      assertThat(cli.run("read", "--source=customer-7").out())
          .contains("_varve/Erased")
          .doesNotContain(personal);
    }
  }

  private void fill(CliNodes nodes) {
    try (VarveClient client =
        VarveClient.builder().target(nodes.addresses()).deadline(Duration.ofMinutes(1)).build()) {
      client.logs().create(List.of("tenant-staying", "tenant-leaving"));
      Stream.of("customer-7", "order-1", "customer-7")
          .forEach(source -> client.append(aboutThePerson(source)));
      client.log("tenant-staying").append(aboutThePerson("contact"));
      client.log("tenant-staying").append(NewEvent.builder("other", "T").build());
      client.log("tenant-leaving").append(aboutThePerson("theirs"));
      client.append(NewEvent.builder("order-1", "T").data('"' + kept + '"').build());
      byte[] filler = new byte[600_000];
      for (int i = 0; i < 2; i++) {
        random.nextBytes(filler);
        client.append(NewEvent.builder("filler", "T").data(filler).build());
      }
    }
  }

  private void awaitInEveryKindOfFile(CliNodes nodes) throws IOException {
    for (int node = 0; node < 3; node++) {
      Path data = nodes.data(node);
      for (String marker : personal) {
        Eventually.value(
            () -> {
              try {
                return ByteSearch.filesWith(data, marker);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            files ->
                Stream.of("store/", "/current/log_", "/sm/")
                    .allMatch(kind -> files.stream().anyMatch(file -> file.contains(kind))));
      }
    }
  }
}
