package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.cli.transfer.formats.Entry;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.nodes.TestCluster;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import tools.jackson.databind.JsonNode;

/** An import names what it skips or cannot keep. */
@ExtendWith(SharedCluster.class)
class ImportReportTest {
  private final String name = "report-" + UUID.randomUUID();

  private static String line(String source, String type) {
    return "{\"source\":\"%s\",\"type\":\"%s\",\"recorded\":\"2020-01-01T00:00:00Z\"}\n"
        .formatted(source, type);
  }

  @Test
  void skippedEntriesAreCountedByReason(Cli cli) {
    Cli export =
        cli.input(
            line(name, "Kept")
                + line(name, "_varve/Erased")
                + line(name, "_varve/ErasureNotice")
                + line(name, "_varve/Missing")
                + line("_varve/timers/a", "Set")
                + line("_varve/shares/a", "Given")
                + line("_varve/intents/a", "Join")
                + line("_varve/access", "Created")
                + "nonsense\n");

    assertThat(export.run("import", "--dry-run", "--void-invalid").out())
        .contains("Skipped erased events (1)", "varve timer import", "One is line 9: ");
    assertThat(export.run("import", "--as", name, "--void-invalid", "--json").done().get("skipped"))
        .isEqualTo(
            Cli.json(
                """
                {"invalid":1,"erased":1,"gaps":1,"timers":1,"shares":1,"intents":1,"settings":1,"other":1}
                """));
  }

  @Test
  void recordsOfTheDefaultLogAreSkippedInAnotherLog(Cli cli) {
    cli.run("log", "create", name, "--json").done();
    Cli export =
        cli.input(
            line("_varve/identity", "Registered")
                + line("_varve/tokens", "Issued")
                + line("_varve/backups", "Taken")
                + line("account", "Kept"));

    assertThat(export.run("import", "--log", name, "--dry-run").out())
        .contains("Skipped client records (1)");
    assertThat(export.run("import", "--log", name, "--as", name, "--json").done().get("skipped"))
        .isEqualTo(Cli.json("{\"clients\":1,\"other\":2}"));
    assertThat(cli.run("read", "--log", name, "--json").onlyJson().get("type").asString())
        .isEqualTo("Kept");
    cli.run("log", "drop", name, "--yes", "--json").done();
  }

  @Test
  void eventsWhoseFirstResponseWasLostAreCounted(TestCluster cluster) {
    try (VarveClient client = VarveClient.builder().target(cluster.target()).build()) {
      // The second import gets the responses of resent appends.
      List<OriginImport> imports =
          Stream.generate(() ->
                  new OriginImport(
                      client,
                      name,
                      false,
                      new EntryCheck(client.logName(), false, false, Optional.empty()),
                      0,
                      0))
              .limit(2)
              .toList();
      for (OriginImport importing : imports) {
        importing.add(
            new Entry(1, "line 1", 1, () -> Optional.of(NewEvent.builder(name, "T").build())));
        importing.add(Entry.nothing(2, "line 2"));
        importing.add(
            new Entry(3, "line 3", 1, () -> Optional.of(NewEvent.builder(name, "T").build())));
        importing.finish();
      }

      assertThat(client.version(name)).isEqualTo(2);
      assertThat(imports.get(1).events()).isEqualTo(2);
      assertThat(imports.get(1).firstPosition()).isEqualTo(imports.get(0).firstPosition());
      assertThat(imports.get(1).lastPosition()).isEqualTo(imports.get(0).firstPosition() + 1);
    }
  }

  @Test
  void ignoredRecordedTimesAreNamed(Cli cli) {
    Cli export = cli.input(line(name, "T"));

    assertThat(
            export.run("import", "--as", name, "--json").done().get("recordedIgnored").asBoolean())
        .isTrue();
    assertThat(export.run("import", "--dry-run").out()).contains("--keep-recorded");
    for (String flag : new String[] {"--keep-recorded", "--recorded-as-occurred"}) {
      assertThat(export.run("import", "--dry-run", flag).out()).doesNotContain("recorded times");
    }
  }

  @Test
  void resumedImportNamesEntriesOfEarlierRuns(Cli cli) {
    String rest = line(name, "B") + line(name, "C");
    cli.input("nonsense\n" + rest).run("import", "--as", name, "--void-invalid", "--json").done();
    Cli corrected = cli.input(line(name, "A") + rest);

    assertThat(corrected.run("import", "--as", name).out())
        .contains("lines up to number 3", "Changes to those are ignored");
    assertThat(corrected.run("import", "--as", name, "--json").done().get("earlierLines").asInt())
        .isEqualTo(3);
  }

  @Test
  void jsonHasWarningOfUnusedColumn(Cli cli) {
    JsonNode result =
        cli.input("id,amount,remark\n1,2,lost\n")
            .run(
                "import",
                "--as",
                name,
                "--source",
                name + "/{id}",
                "--type=T",
                "--data=amount",
                "--json")
            .done();

    assertThat(result.get("warnings")).singleElement().asString().contains("remark");
  }
}
