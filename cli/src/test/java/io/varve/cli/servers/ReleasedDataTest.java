package io.varve.cli.servers;

import static io.varve.cli.servers.ReleasedFiles.openingTime;
import static io.varve.cli.servers.ReleasedFiles.read;
import static io.varve.cli.servers.ReleasedFiles.unpacked;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.proto.features.Capability;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.Releases;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.databases.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Opens data written by released versions, compares it with their own output, and finishes the
 * upgrade as {@code docs/upgrade.md} describes. {@code tests/released/store} creates a release's
 * data set. {@link ReleasedNodeTest} has the cases of the quick tier.
 *
 * <p>The integration tier opens each release's cluster once, and the oldest and the newest backup.
 * Its other cases take only the newest release, and the system tier repeats them for the rest.
 */
@Timeout(180)
class ReleasedDataTest {
  private static final Path PAGE = Checkout.file("docs/upgrade.md");

  @TempDir Path directory;
  private CliNodes nodes;

  @BeforeEach
  void createNodes() {
    nodes = new CliNodes(directory.resolve("data"), "node-");
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void open(Path set) throws IOException {
    unpack(set.resolve("data.tar.xz"));
    nodes.setClock(openingTime(set));
    nodes.startAll();
  }

  @Tag("integration")
  @ParameterizedTest
  @MethodSource("io.varve.testing.Releases#dataSets")
  void dataIsIntact(Path set) throws Exception {
    open(set);
    String exported = unpacked(set.resolve("export.jsonl.xz"));
    JsonNode head = read(set.resolve("head.json"));
    Cli cli = nodes.cli();

    assertThat(cli.run("head", "--json").onlyJson()).isEqualTo(head);
    assertThat(cli.run("export").out()).isEqualTo(exported);
    assertThat(cli.run("latest", "order-1", "--json").out())
        .isEqualTo(Files.readString(set.resolve("latest-order-1.jsonl")));
    assertSameChain(cli, set);
    Optional<ReleasedTenant> tenant = ReleasedTenant.of(set, nodes.addresses());
    if (tenant.isPresent()) {
      assertSameChain(tenant.get().cli(), tenant.get().expected());
      tenant.get().assertIntact();
    }

    // A repeated import is still deduplicated, and new events follow the old head.
    String imported =
        exported
            .lines()
            .filter(line -> line.contains("\"bufferId\":\"released\""))
            .collect(Collectors.joining("\n"));
    assertThat(imported).isNotEmpty();
    assertThat(
            cli.input(imported)
                .run("import", "--json", "--as", "released")
                .onlyJson()
                .get("events")
                .asInt())
        .isZero();
    assertThat(
            cli.run("append", "--source", "order-1", "--type", "Changed", "--json")
                .onlyJson()
                .get("firstPosition")
                .asLong())
        .isEqualTo(head.get("head").asLong() + 1);

    JsonNode described = cli.run("cluster", "describe", "--json").onlyJson();
    if (described.get("formatLevel").asInt() < described.get("newestFormatLevel").asInt()) {
      finishUpgrade(cli, described.get("formatLevel").asInt());
    }
    if (tenant.isPresent()) {
      tenant.get().assertInForce();
      unpack(set.resolve("buffer.tar.xz"));
      ReleasedBuffer.assertResumes(directory.resolve("buffer"), nodes.addresses());
    }
    if (hasLevel5(set)) {
      ReleasedBilling.assertInForce(nodes.addresses());
      ReleasedBilling.assertProjectionResumes(set.resolve("projection.sql"), nodes.addresses());
    }
    if (hasLevel6(set)) {
      new ReleasedTimers(set, nodes.addresses()).assertOverdueFiredOnce();
      ReleasedSnapshots.assertInUse(set, nodes.addresses());
    }
  }

  private static boolean hasLevel6(Path set) {
    return Files.exists(set.resolve(TimerFixture.LOG));
  }

  static Stream<Path> olderSetsWithLevel6() {
    return olderSets().filter(ReleasedDataTest::hasLevel6);
  }

  private static Stream<Path> olderSets() {
    return Releases.dataSets().reversed().stream().skip(1);
  }

  @Tag("integration")
  @Test
  void onlyPendingTimersFireAndOnlyOnce() throws Exception {
    assertOnlyPendingTimersFire(Releases.newestDataSet());
  }

  @Tag("system")
  @ParameterizedTest
  @MethodSource("olderSetsWithLevel6")
  void onlyPendingTimersOfOlderReleasesFire(Path set) throws Exception {
    assertOnlyPendingTimersFire(set);
  }

  private void assertOnlyPendingTimersFire(Path set) throws Exception {
    open(set);
    ReleasedTimers timers = new ReleasedTimers(set, nodes.addresses());
    timers.assertOverdueFiredOnce();

    nodes.stop();
    nodes.setClock(TimerFixture.DISTANT);
    nodes.startAll();
    timers.assertAllFiredOnce();
  }

  @Nested
  @Tag("system")
  class SqlProjections {
    private static final Path PROGRAMS = Checkout.file("tests/released");

    @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

    static Stream<Path> setsWithFilters() {
      return setsWith("typescript-filter.sql");
    }

    static Stream<Path> setsWithProjections() {
      return setsWith("typescript.sql");
    }

    private static Stream<Path> setsWith(String file) {
      return Releases.dataSets().stream().filter(set -> Files.exists(set.resolve(file)));
    }

    @ParameterizedTest
    @MethodSource("setsWithProjections")
    void pythonResumesAtItsCheckpoints(Path set) throws Exception {
      open(set);

      assertResumes(python(set.resolve("python.sql"), "prefix"));
    }

    @ParameterizedTest
    @MethodSource("setsWithFilters")
    void pythonKnowsItsStoredFilter(Path set) throws Exception {
      open(set);

      assertResumesAndKnowsFilter(variant -> python(set.resolve("python-filter.sql"), variant));
    }

    private List<String> python(Path dump, String variant) {
      return PythonPackage.DEBIAN.command(
          PROGRAMS.resolve("projection.py").toString(),
          nodes.addresses(),
          directory.resolve(variant + ".db").toString(),
          dump.toString(),
          variant);
    }

    @ParameterizedTest
    @MethodSource("setsWithProjections")
    void typeScriptResumesAtItsCheckpoints(Path set, @TempDir Path clone) throws Exception {
      Path client = TypeScriptPackage.build(clone);
      open(set);

      assertResumes(typeScript(client, set.resolve("typescript.sql"), "prefix"));
    }

    @ParameterizedTest
    @MethodSource("setsWithFilters")
    void typeScriptKnowsItsStoredFilter(Path set, @TempDir Path clone) throws Exception {
      Path client = TypeScriptPackage.build(clone);
      open(set);

      assertResumesAndKnowsFilter(
          variant -> typeScript(client, set.resolve("typescript-filter.sql"), variant));
    }

    private List<String> typeScript(Path client, Path dump, String variant) {
      String program = PROGRAMS.resolve("projection.mjs").toString();
      String database = ReleasedFiles.restore(dump, POSTGRES);
      return List.of("node", program, client.toString(), nodes.addresses(), database, variant);
    }

    /** The filter selects three events. The release's checkpoint is after the second. */
    private static void assertResumesAndKnowsFilter(Function<String, List<String>> program) {
      assertThat(Programs.run(program.apply("filter")).lines())
          .containsExactlyInAnyOrder(
              "applied carts@5", "row carts@1", "row carts@3", "row carts@5");
      assertThat(Programs.run(program.apply("other-filter")))
          .contains("filter may have omitted events");
    }

    /** Both logs have three events. The release's checkpoints are after the second. */
    private static void assertResumes(List<String> program) {
      assertThat(Programs.run(program).lines())
          .containsExactlyInAnyOrder(
              "applied shop-a@3",
              "applied shop-b@3",
              "row shop-a@1",
              "row shop-a@2",
              "row shop-a@3",
              "row shop-b@1",
              "row shop-b@2",
              "row shop-b@3");
    }
  }

  private static boolean hasLevel5(Path set) {
    return Files.exists(set.resolve("second.tar.xz"));
  }

  static Stream<Path> olderSetsWithLevel5() {
    return olderSets().filter(ReleasedDataTest::hasLevel5);
  }

  @Tag("integration")
  @Test
  void exactCopyLogMovesAndStandbySurviveUpgrade() throws Exception {
    assertSecondClusterSurvives(Releases.newestDataSet());
  }

  @Tag("system")
  @ParameterizedTest
  @MethodSource("olderSetsWithLevel5")
  void exactCopyLogMovesAndStandbyOfOlderReleasesSurviveUpgrade(Path set) throws Exception {
    assertSecondClusterSurvives(set);
  }

  private void assertSecondClusterSurvives(Path set) throws Exception {
    unpack(set.resolve("data.tar.xz"));
    unpack(set.resolve("second.tar.xz"));
    nodes.startAll();

    ReleasedTenant copy =
        new ReleasedTenant(set.resolve(ReleasedTenant.EXACT_COPY), nodes.addresses());
    assertSameChain(copy.cli(), copy.expected());
    copy.assertIntact();
    copy.assertInForce();

    ReleasedSecondCluster.assertContinues(set, directory.resolve("second"), nodes.cli());
  }

  private static void assertSameChain(Cli cli, Path expected) throws IOException {
    JsonNode verified = cli.run("verify", "--json").onlyJson();
    assertThat(verified.get("outcome").asString()).isEqualTo("equal");
    assertThat(verified.get("nodes"))
        .extracting(node -> node.get("chainHash"))
        .containsOnly(read(expected.resolve("verify.json")).get("nodes").get(0).get("chainHash"));
  }

  private static List<Path> setsWithBackups() {
    return Releases.dataSets().stream()
        .filter(set -> Files.exists(set.resolve("backup.tar.xz")))
        .toList();
  }

  static List<Path> oldestAndNewestBackup() {
    return List.of(setsWithBackups().getFirst(), setsWithBackups().getLast());
  }

  static List<Path> backupsInBetween() {
    return setsWithBackups().subList(1, setsWithBackups().size() - 1);
  }

  @Tag("integration")
  @ParameterizedTest
  @MethodSource("oldestAndNewestBackup")
  void backupIsRestored(Path set) throws Exception {
    assertBackupIsRestored(set);
  }

  @Tag("system")
  @ParameterizedTest
  @MethodSource("backupsInBetween")
  void backupOfOtherReleasesIsRestored(Path set) throws Exception {
    assertBackupIsRestored(set);
  }

  private void assertBackupIsRestored(Path set) throws Exception {
    unpack(set.resolve("backup.tar.xz"));
    String backups = directory.resolve("backup").toString();
    assertThat(new Cli().run("backup", "verify", backups).out()).startsWith("sound: ");

    try (CliNodes restored = new CliNodes(directory)) {
      Cli cli = restored.cli();
      JsonNode result =
          cli.run("restore", backups, "--config", restored.config(0).toString(), "--json")
              .onlyJson();
      // The restore has recorded its own events at the real time.
      restored.setClock(Collections.max(List.of(Instant.now(), openingTime(set))));
      restored.start(0);
      restored.awaitReads(0);

      int events = result.get("position").asInt();
      assertThat(events).isGreaterThan(9_000);
      assertThat(cli.run("export", "--target", restored.address(0)).lines().subList(0, events))
          .isEqualTo(unpacked(set.resolve("export.jsonl.xz")).lines().limit(events).toList());

      Optional<ReleasedTenant> tenant = ReleasedTenant.of(set, restored.addresses());
      if (tenant.isPresent()) {
        restored.startAll();
        tenant.get().assertIntact();
        tenant.get().assertInForce();
      }
      if (hasLevel5(set)) {
        ReleasedBilling.assertInForce(restored.addresses());
        ReleasedSecondCluster.assertMovedAway(cli);
      }
      if (hasLevel6(set)) {
        new ReleasedTimers(set, restored.addresses()).assertOverdueFiredOnce();
      }
    }
  }

  private void finishUpgrade(Cli cli, int level) throws IOException {
    String page = Files.readString(PAGE);
    nodes.stop(2);
    String line = "format level %d; level " + Capability.NEWEST_LEVEL + " waits for node-3";
    assertThat(page).contains("    " + line.formatted(Capability.NEWEST_LEVEL - 1) + "\n");
    String waits = line.formatted(level);
    Eventually.holds(
        () -> "the description to say " + waits,
        () -> cli.run("cluster", "describe").lines().contains(waits));
    String[] activate = {"cluster", "activate"};
    assertThat(snippet("upgrade-activate")).isEqualTo("varve " + String.join(" ", activate) + "\n");
    Cli.Result refused = cli.run(activate);
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.err()).contains("node-3 does not answer");

    nodes.startAll();
    String newest = "format level " + Capability.NEWEST_LEVEL;
    assertThat(cli.run(activate).out()).isEqualTo(newest + " is active\n");
    // Any node may answer, and a follower applies the activation after the leader.
    Eventually.holds(
        () -> "the description to say " + newest,
        () -> cli.run("cluster", "describe").lines().contains(newest));
  }

  private void unpack(Path archive) throws IOException {
    ReleasedFiles.unpack(archive, directory);
  }
}
