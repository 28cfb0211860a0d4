package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.File;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Builds and runs the tutorial's projects outside the checkout. */
@Tag("system")
@VarveTest
class BankProjectsTest extends WithInstalledArtifacts {
  @Test
  void bankPassesItsTestsAndRunsFromOneMergedJar(EmbeddedVarve node) throws Exception {
    copy(ROOT.resolve("docs/examples/bank"), directory.resolve("project"));

    assertThat(run("./run", node.target()))
        .endsWith("Account[balance=25, hasBonus=true]\n")
        .doesNotContain("WARN varve", "WARN io.varve");
    assertThat(run("mvn", "-B", "test"))
        .contains("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0");
  }

  @Test
  void kotlinBankRunsAndTagsItsEvent(EmbeddedVarve node) throws Exception {
    copy(ROOT.resolve("docs/examples/bank-kotlin"), directory.resolve("project"));
    run(
        "mvn",
        "-B",
        "kotlin:compile",
        "org.apache.maven.plugins:maven-dependency-plugin:"
            + Pom.in(ROOT).managedPlugin("maven-dependency-plugin")
            + ":copy-dependencies");

    assertThat(
            run(
                "java",
                "-cp",
                "target/classes" + File.pathSeparator + "target/dependency/*",
                "bank.BankKt",
                node.target()))
        .contains("NotEnoughMoney(missing=40)", "Account(balance=30)");
    try (var events = node.client().read(ReadOptions.matching(Filter.tags("branch:oslo")))) {
      assertThat(events.stream()).hasSize(1);
    }
  }

  private String run(String... command) throws Exception {
    return run(directory.resolve("project"), List.of(command));
  }
}
