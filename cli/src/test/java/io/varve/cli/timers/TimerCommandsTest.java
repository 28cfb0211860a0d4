package io.varve.cli.timers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Cli;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseRequest;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimerCommandsTest {
  @TempDir Path directory;
  private Cli cli = new Cli();
  private volatile Duration clockBehind = Duration.ZERO;

  private Cli.Result run(String words) {
    return cli.run((words + " --deadline=60").split(" ", -1));
  }

  private TestCluster start() {
    InstantSource clock = () -> Instant.now().minus(clockBehind);
    TestCluster node =
        TestCluster.whole(
                directory.resolve("data"), 1, config -> config.pipelineBuilder().clock(clock))
            .start()
            .awaitReady();
    cli = cli.with("VARVE_TARGET", node.target());
    return node;
  }

  @Test
  void setsReplacesListsCancelsAndFires() {
    try (TestCluster node = start()) {
      run("timer set late --source a --type T --in 15m --json").done();
      run("timer set late --source a --type T --data {\"n\":1} --at 2126-03-01T01:00:00+01:00 --json")
          .done();
      run("timer set soon --source b --type T --in 1d --json").done();
      assertThat(run("timer set other --source a --type T --in 1d --expected-version 7").exit())
          .isEqualTo(3);

      assertThat(run("timer list").lines())
          .map(line -> line.split("  ", -1)[2])
          .containsExactly("soon", "late");
      assertThat(run("timer list --source a --json").out().strip())
          .isEqualTo(
              "{\"source\":\"a\",\"name\":\"late\",\"due\":\"2126-03-01T00:00:00.000000Z\",\"position\":2,"
                  + "\"event\":{\"source\":\"a\",\"type\":\"T\",\"data\":{\"n\":1}}}");
      run("timer cancel late --source a --json").done();
      run("timer set soon --source b --type Fired --in 5ms --json").done();
      Eventually.holds(() -> run("read --source b").out().contains("Fired"));
      assertThat(run("timer list").out()).isEmpty();
      run("timer set far --source a --type T --in 1d --json").done();
      Eventually.holds(() ->
          metrics(node)
              .containsAll(
                  List.of(
                      "varve_timers_pending 1",
                      "varve_timers_fired_total 1",
                      "varve_timers_late_seconds 0")));
    }
  }

  private static List<String> metrics(TestCluster node) {
    try (InputStream in =
        URI.create("http://" + node.adminAddresses().get(0) + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void erasureFromACallerThatPredatesTimersIsRefused() {
    try (TestCluster node = start();
        VarveClient client = VarveClient.builder().target(node.target()).build()) {
      run("timer set t --source a --type T --in 1d --json").done();
      var released =
          ClusterServiceGrpc.newBlockingStub(InternalClient.of(client).channel(node.target()));

      assertThatThrownBy(() ->
              released.erase(
                  EraseRequest.newBuilder().setReason("asked").addWholeSources("a").build()))
          .hasMessageContainingAll("FAILED_PRECONDITION", "this log has timers");
    }
  }

  @Test
  void olderFormatLevelRejectsTimersAndMovedLogsWithTimers() {
    try (TestCluster older = TestCluster.startAtLevel(directory, 5);
        TestCluster node = TestCluster.startAtLevel(directory, 8)) {
      cli = cli.with("VARVE_TARGET", node.target());
      run("log create shop --json").done();
      String move = "log move shop --yes --force --to " + older.target();
      run("timer pause --log shop --json").done();
      assertThat(run(move).err()).contains("the target needs format level 7");
      run("timer resume --log shop --json").done();
      run("group create g --json --target " + older.target()).done();
      for (String command : List.of("timer pause", "group update g --prefix a")) {
        assertThat(run(command + " --target " + older.target()).err()).contains("format level 7");
      }
      run("timer set t --log shop --source a --type T --in 1d --json").done();

      assertThat(run("timer cancel t --source a --target " + older.target()).err())
          .contains("format level 6");
      assertThat(run(move + " --target " + node.target()).err())
          .contains("the target needs format level 6");
      run("timer cancel t --log shop --source a --json").done();
    }
  }

  @Test
  void badFlagsAreUsageErrors() {
    Map.of(
            "",
            "either --at or --in",
            " --in 1m --at 2126-03-01T00:00:00Z",
            "either --at or --in",
            " --in soon",
            "--in must be a duration",
            " --at 2126-03-01T00:00:00",
            "--at: ")
        .forEach((flags, message) -> {
          Cli.Result result = run("timer set t --source a --type T" + flags);
          assertThat(result.exit()).isEqualTo(2);
          assertThat(result.err()).contains(message);
        });
  }

  @Tag("integration")
  @Test
  void exportCopyAndRestoreReportEffectOnTimers() throws IOException {
    Path backups = directory.resolve("backups");
    try (TestCluster node = start()) {
      run("log create shop --json").done();
      run("timer set far --log shop --source a --type T --in 9d --json").done();
      String before =
          run("timer set due --log shop --source a --type T --in 0s --json")
              .done()
              .get("recorded")
              .asString();
      Eventually.holds(() -> !run("read --log shop --source a").out().isEmpty());
      run("backup " + backups + " --json").done();

      Cli.Result exported = run("export --log shop");
      assertThat(run("export --log shop --source a").err()).contains("leaves timers out");
      assertThat(exported.lines()).hasSize(1);
      String copy = "log restore " + backups + " --from shop --as ";
      assertThat(run(copy + "plain").err()).contains("leaves timers out");
      assertThat(run(copy + "exact --exact").err())
          .contains("1 pending timer", "both logs will fire");
      assertThat(run("timer list --log plain").lines()).isEmpty();
      assertThat(run("timer list --log exact").lines()).hasSize(1);
      assertThat(run(copy + "split --exact --until-position 3").err()).contains("use 2 or 4");

      String id = node.ids().get(0);
      node.stop();
      node.wipe(id);
      assertThat(
              run("restore "
                      + backups
                      + " --config "
                      + node.configFile(id)
                      + " --until-time "
                      + before)
                  .out())
          .contains("Pending timers: 2, of which 1 are overdue", "not set again");
      node.start().awaitReady();
      Eventually.holds(() -> run("timer list --log shop").lines().size() == 1);
      assertThat(run("read --log shop --source a").lines()).hasSize(1);
    }
  }

  @Tag("integration")
  @Test
  void restoreErasesExpiredTimersBySourceAndWarnsOfThoseErasedByFilter() throws IOException {
    clockBehind = Duration.ofMinutes(2);
    Path backups = directory.resolve("backups");
    try (TestCluster node = start()) {
      for (String source : List.of("a", "b")) {
        run("timer set t --type T --tag person --in 9d --json --source " + source).done();
      }
      String first = run("backup " + backups + " --json").done().get("backup").asString();
      run("timer cancel t --source a --json").done();
      run("timer cancel t --source b --json").done();
      clockBehind = Duration.ZERO;
      run("rule set --prefix _varve/timers/ --max-age 1m --yes --json").done();
      Eventually.holds(() -> !run("read").out().contains("TimerSet"));
      run("erase --source a --reason asked --yes --json").done();
      run("erase --filter {\"anyOf\":[{\"tags\":[\"person\"]}]} --reason asked --yes --json")
          .done();
      run("backup " + backups + " --json").done();

      String id = node.ids().get(0);
      node.stop();
      node.wipe(id);
      assertThat(
              run("restore " + backups + " --until-position 2 --config " + node.configFile(id))
                  .out())
          .contains("timers may be lost");
      node.wipe(id);
      assertThat(
              run("restore " + backups + " --backup " + first + " --config " + node.configFile(id))
                  .out())
          .contains("Pending timers: 1,", "keep consumers stopped");
      node.start().awaitReady();
      assertThat(run("timer list --json").done().get("source").asString()).isEqualTo("b");
    }
  }

  @Test
  void pausedRestoreAndCopyFireNothingUntilResumed() throws IOException {
    Path backups = directory.resolve("backups");
    clockBehind = Duration.ofHours(2);
    try (TestCluster node = start()) {
      run("log create shop-1 --json").done();
      run("group create billing --log-prefix shop- --json").done();
      run("timer set t --log shop-1 --source a --type T --in 1h --json").done();
      run("backup " + backups + " --json").done();
      String id = node.ids().get(0);
      node.stop();
      node.wipe(id);
      clockBehind = Duration.ZERO;
      assertThat(
              run("restore " + backups + " --pause-timers --config " + node.configFile(id)).out())
          .contains("1 are overdue", "paused in 2 logs");
      node.start().awaitReady();
      String copy = "log restore " + backups + " --from shop-1 --as shop-2 --exact ";
      assertThat(run(copy + "--dry-run").out())
          .contains("not created", "consumed by billing", "1 are overdue");
      assertThat(run(copy + "--pause-timers").err()).contains("will consume shop-2", "billing");

      // A later timer of another log has fired, so these have had their turn.
      run("timer resume --json").done();
      run("timer set t --source a --type T --in 0s --json").done();
      Eventually.holds(() -> run("timer list").out().isEmpty());
      for (String log : List.of("shop-1", "shop-2")) {
        assertThat(run("read --source a --log " + log).out()).isEmpty();
        assertThat(run("timer list --log " + log).err()).contains("are paused");
      }
      assertThat(run("doctor").out()).contains("timers are paused in shop-1, shop-2");
      Eventually.holds(() ->
          metrics(node)
              .containsAll(List.of("varve_timers_paused_logs 2", "varve_timers_late_seconds 0")));

      assertThat(run("timer resume --all-logs --except shop2").err()).contains("shop2");
      assertThat(run("timer resume --all-logs --except shop-2").out())
          .contains("shop-1")
          .doesNotContain("shop-2");
      assertThat(run("timer resume --all-logs").lines()).hasSize(3);
      Eventually.holds(() ->
          metrics(node)
              .containsAll(List.of("varve_timers_paused_logs 0", "varve_timers_fired_total 3")));
    }
  }

  @Test
  void listedTimersAreImportedOnce() throws IOException {
    TestCluster node = start();
    try (node) {
      run("log create copy --json").done();
      run("timer pause --json").done();
      run("timer set due --source a --type T --in 0s --json").done();
      run("timer set far --source a --type T --tag x --data [1.10,\"é\"] --in 9d --json").done();
      List<String> listed = run("timer list --json").lines();
      Path file = Files.writeString(directory.resolve("timers"), listed.get(0) + "\n{}\n");
      assertThat(run("timer import --log copy " + file).err())
          .contains("line 2: a timer is an object");
      Eventually.holds(() -> run("timer list --log copy").out().isEmpty());

      Files.write(file, listed, StandardCharsets.UTF_16);
      assertThat(run("timer import --log copy " + file).out())
          .contains("set 1 timer, and skipped 1");
      assertThat(run("timer list --log copy --json").lines())
          .containsExactly(
              listed
                  .get(1)
                  .replace(
                      "\"position\":"
                          + run("source _varve/timers/a --json").done().get("lastPosition"),
                      "\"position\":4"));
    }
  }

  @Test
  void timersBehindARecordedTimeInTheFutureCountAsLate() {
    clockBehind = Duration.ofHours(-2);
    try (TestCluster node = start()) {
      run("log create shop --json").done();
      run("append --log shop --source a --type T --json").done();
      clockBehind = Duration.ZERO;
      run("timer set t --log shop --source a --type T --in 2s --json").done();

      Eventually.holds(() ->
          metrics(node).stream()
              .anyMatch(line -> line.matches("varve_timers_late_seconds 7\\d{3}.*")));
    }
  }
}
