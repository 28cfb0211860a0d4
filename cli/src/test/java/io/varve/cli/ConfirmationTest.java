package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.InternalGroups;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** With the code from a preview, a command does what the preview showed, or nothing. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConfirmationTest {
  private static final Pattern HINT = Pattern.compile("Nothing was done: add( --confirm \\S+)");

  private TestCluster cluster;
  private Cli cli;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = TestCluster.whole(directory, 1).start().awaitReady();
    cli = new Cli().with("VARVE_TARGET", cluster.target());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private Cli.Result run(String words) {
    return cli.run((words + " --deadline=60").split(" "));
  }

  private void createLog(String log) {
    run("log create " + log + " --json").done();
    cli = cli.with("VARVE_LOG", log);
  }

  private void append(String source) {
    run("append --json --type T --data {\"name\":\"Ada\"} --source " + source).done();
  }

  /** Runs a preview, and returns the option that it says to add. */
  private String confirmation(String command) {
    Cli.Result preview = run(command);
    List<String> options =
        HINT.matcher(preview.out() + preview.err()).results().map(hint -> hint.group(1)).toList();
    assertThat(options).as("%s", preview).hasSize(1);
    return options.getFirst();
  }

  private void assertRefused(String command) {
    Cli.Result result = run(command);
    assertThat(result.exit()).as("%s", result).isOne();
    assertThat(result.err()).contains("this is not what the preview showed");
  }

  @Test
  void eraseLeavesAndReportsEventsAppendedAfterThePreview() {
    createLog("confirm-erase");
    append("person/1");
    String erase = "erase --prefix person/ --reason asked";
    String confirm = confirmation(erase);
    assertThat(confirm).endsWith(" " + run(erase + " --json").done().get("confirm").asString());
    append("person/1");
    append("person/2");

    Cli.Result erased = run(erase + confirm);

    assertThat(erased.exit()).isZero();
    assertThat(erased.out()).startsWith("erased 1 event of 1 source: person/1");
    assertThat(erased.err()).contains("NOT erased: 2 matching events");
    assertThat(run("read --json").lines()).filteredOn(line -> line.contains("Ada")).hasSize(2);
  }

  @Test
  void eraseRefusesAnotherSelectionOtherFieldsAndAnotherLog() {
    for (String log : List.of("confirm-twin", "confirm-fields")) {
      createLog(log);
      append("person/1");
      append("person/12");
    }
    String erase = "erase --source person/1 --field /name";
    String confirm = confirmation(erase) + " --reason asked";

    assertRefused("erase --source person/12 --field /name" + confirm);
    assertRefused("erase --source person/1" + confirm);
    assertRefused(erase + " --log confirm-twin" + confirm);
    assertRefused(erase + confirm.replace(" 2-", " 1-"));
    assertThat(run(erase + " --reason asked --confirm yes").err()).contains("--confirm must be");
    assertThat(run(erase + confirmation(erase)).err()).contains("--reason is missing");
    assertThat(run("head --json").done().get("head").asInt()).isEqualTo(2);

    assertThat(run(erase + confirm).out()).startsWith("erased fields in 1 event");
  }

  @Test
  void dropRefusesALogThatHasGrown() {
    createLog("confirm-drop");
    String drop = "log drop confirm-drop";
    String confirm = confirmation(drop);
    append("order/1");

    assertRefused(drop + confirm);

    assertThat(run(drop + confirmation(drop)).out()).contains("dropped");
    assertThat(run("log drop default").err()).contains("cannot be dropped");
  }

  @Test
  void skipRefusesEventsThatWereParkedAfterThePreview() {
    createLog("confirm-skip");
    run("group create g --attempts=1 --json").done();
    try (VarveClient client =
        VarveClient.builder().target(cluster.target()).deadline(Eventually.TIMEOUT).build()) {
      Groups groups = client.log("confirm-skip").groups();
      assertThat(run("group skip g --all").err())
          .contains("no parked event")
          .doesNotContain("--confirm");
      appendAndPark(groups, "order/1");
      String skip = "group skip g --source order/1";
      String confirm = confirmation(skip);
      String confirmAll = confirmation("group skip g --all");
      assertThat(run(skip + confirm).out()).contains("skipped version 1 of order/1");
      appendAndPark(groups, "order/1");

      assertRefused(skip + confirm);
      assertRefused("group skip g --all" + confirmAll);

      String further = skip + " --up-to-version 100";
      String confirmFurther = confirmation(further);
      append("order/1");
      assertRefused(further + confirmFurther);

      assertThat(groups.describe("g").parkedSources()).isOne();
    }
  }

  private void appendAndPark(Groups groups, String source) {
    append(source);
    long delivery =
        InternalGroups.of(groups)
            .fetchAsync("g", "c", 1, 1, Eventually.TIMEOUT)
            .join()
            .getFirst()
            .number();
    InternalGroups.of(groups)
        .answerAsync("g", List.of(Answer.refuse(delivery, 0, "no paper")))
        .join();
  }
}
