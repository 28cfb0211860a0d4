package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the benchmark scripts at a tiny size. Leaves out etcd, Kafka, and the part "disk", which
 * needs an idle machine.
 */
@Tag("system")
@Timeout(value = 11, unit = TimeUnit.MINUTES)
class BenchmarkScriptsIT {
  private static final String LAUNCHER = Checkout.file("deploy/target/varve/varve").toString();

  @Test
  void compareScriptPrintsAppendMetricsAndBaselineRatio() {
    assertMetrics(
        run(
            "compare --peers --rounds 1 --seconds 1 --parts appends wide logs sources new_sources full_cache --baseline",
            LAUNCHER),
        "256 in flight, servers' CPU µs each ÷ baseline",
        "1,024 in flight, per s",
        "10 logs, per s",
        "10 logs ÷ one log",
        "full history cache, MiB",
        "full history caches, p99 ms ÷ baseline",
        "10,000 existing sources, per s",
        "new sources, per s");
  }

  @Test
  void compareScriptPrintsMetricsOfRemainingParts() {
    assertMetrics(
        run(
            "compare --peers --rounds 1 --seconds 1 --parts starts batches reads catch_up latency gateway subscribers"),
        "three nodes restarted, s",
        "100 events an append, events per s",
        "reads of a version, per s",
        "catch-up, events per s",
        "acknowledged to delivered, p50 ms",
        "pushes, per s",
        "subscribers 100");
  }

  @Test
  void commandsScriptComparesOneNode() {
    assertMetrics(
        commands("hot any tags append any_append long erasure expired"),
        "load a hot source: Varve ÷ PostgreSQL",
        "load any source: Varve ÷ baseline",
        "load by tag: baseline ÷ PostgreSQL",
        "load and append: Varve ÷ PostgreSQL",
        "load any source and append: Varve ÷ PostgreSQL",
        "first loads: Varve ÷ baseline",
        "data on disk, MiB: Varve ÷ PostgreSQL",
        "long source ÷ catch-up: Varve",
        "768MiB, 32 callers, load any source: Varve ÷ PostgreSQL",
        "768MiB, peak RSS, MiB: Varve",
        "1GiB, 1 caller, load and append: Varve ÷ PostgreSQL",
        "1 caller, load a hot source, context switches each: Varve, client",
        "÷ loads without erasures: Varve",
        "÷ loads without expired events: Varve");
  }

  @Test
  void commandsScriptComparesThreeNodes() {
    assertMetrics(
        commands("cluster"),
        "1 caller, load a hot source on three nodes: Varve ÷ PostgreSQL",
        "1 caller, Commands on three nodes, context switches each: PostgreSQL, servers",
        "Commands on three nodes: Varve ÷ PostgreSQL",
        "per command: Varve, apply",
        "per command: PostgreSQL, follower");
  }

  @Test
  void commandsScriptComparesClients() {
    assertMetrics(
        commands("projections aggregates states cached cached_cluster shared rush"),
        "a rush on one source ÷ 1 caller",
        "project 1 logs: Varve ÷ plain (Varve)",
        "project 1 logs: Spring ÷ Varve",
        "decision.load: long history ÷ short history",
        "client's heap after 10,000 sources, MiB",
        "1 node, 1 caller, a command on an aggregate: Varve ÷ baseline",
        "3 nodes, 32 callers, a command on an aggregate: Varve ÷ PostgreSQL with a cache",
        "3 nodes, 1 caller, a local load: Varve ÷ PostgreSQL",
        "a load in a tenant's busy log ÷ in an idle default: Varve");
  }

  /** All parts in one run would outlast the limit of a program. */
  private static String commands(String parts) {
    return run(
        "commands --sources 100 --operations 50 --rounds 1 --memory 1GiB 768MiB --callers 32 1 --parts "
            + parts
            + " --baseline",
        LAUNCHER);
  }

  @Test
  void recoveryVerifyScriptPrintsBaselineRatio() {
    assertMetrics(
        run("recovery verify --events 1000 --rounds 1 --baseline", LAUNCHER),
        "events a second ÷ baseline:");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          recovery failover --kills 1                      | kill to append, s:
          recovery size --events 1000                      | --data restored:
          recovery encryption --events 1000 --rounds 1     | restore speed, encrypted ÷ plain:
          recovery outages --rounds 1 --peers              | overload, Varve, s:
          recovery saturation --seconds 2                  | new terms:
          letting-go size --events 100 --kept 1000         | events that stay:
          letting-go steady --seconds 1 --watch 3          | at 100 %:
          letting-go fields --events 1000 --rounds 1       | with an index, s:
          move --events 1000 --rounds 1 --nodes 1          | pause ÷ import:
          timers --pending 1000 --due 500 --logs 4 --rounds 1 | fired ÷ plain appends:
          indexes --events 20000 --rounds 1                | append_beside_build payee ÷ append plain:
          groups --rounds 1 --seconds 1                    | with a failing source ÷ without:
          schemas --rounds 1 --seconds 2                   | enforce ÷ off:
          fleet compare --rounds 1                         | 200 teams ÷ Nchan:
          fleet failover --rounds 1                        | peak memory, MiB:
          kafka-connect --events 50000 --logs 4 --rounds 1 | peak resident set, MiB:
          lists --rounds 1                                 | a changed reducer, offline:
          pekko --entities 20 --rounds 1                   | median ms, Varve ÷ JDBC:
          python --callers 2 --rounds 1 --seconds 0.1      | ratio:
          typescript --rounds 1 --seconds 2 --warmup 1     | ratio:
          """)
  void scriptPrintsItsFinalMetric(String command, String metric) {
    assertMetrics(run(command), metric);
  }

  private static void assertMetrics(String output, String... names) {
    for (String name : names) {
      assertThat(output).containsPattern(Pattern.quote(name) + "\\s\\d");
    }
  }

  private static String run(String script, String... paths) {
    List<String> words = List.of(script.split(" ", -1));
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "BENCHMARK_SCALE=0.01",
                "VARVE_SKIP_BUILD=1",
                "VARVE_MEMORY=1GiB",
                "VARVE_JAVA_OPTS=-XX:TieredStopAtLevel=1",
                "PYTHONUTF8=1",
                Checkout.file("benchmarks/" + words.get(0)).toString()));
    command.addAll(words.subList(1, words.size()));
    command.addAll(List.of(paths));
    return Programs.run(command);
  }
}
