package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.File;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Builds and runs the tutorial's projects outside the checkout. */
@Tag("system")
@VarveTest
class BankProjectsTest extends WithInstalledArtifacts {
  /**
   * Each command computes a lazy property of its state, the first one of the shared initial state.
   */
  private static final String LAZY_STATE =
      """
      package bank

      import io.varve.client.VarveClient
      import io.varve.client.aggregates.Aggregate
      import io.varve.client.commands.*

      class Total(val sum: Long) {
          val digits by lazy { sum.toString().toMutableList() }
      }

      val ZERO = Total(0)
      var folds = 0
      val TOTAL: Aggregate<Total> = Aggregate.of(MoneyDeposited::class.java, { ZERO }) { total, event ->
          folds++
          Total(total.sum + event.amount)
      }

      @Command
      @JvmRecord
      data class Add(val account: AccountId) {
          fun handle(decision: Decision): Effect =
              Effect.append(account, MoneyDeposited(decision.load(TOTAL, account).digits.size.toLong(), "lazy"))
      }

      fun main(arguments: Array<String>) {
          VarveClient.builder().target(arguments[0]).build().use { varve ->
              val commands = Commands.of(varve)
              val account = AccountId("account/lazy")
              repeat(3) { commands.run(Add(account)) }
              folds = 0
              println("sum ${commands.load(TOTAL, account).sum} after $folds folds")
          }
      }
      """;

  @Test
  void bankPassesItsTestsAndRunsFromOneMergedJar(EmbeddedVarve node) throws Exception {
    copy(ROOT.resolve("docs/examples/bank"), directory.resolve("project"));

    assertThat(run("./run", node.target()))
        .endsWith("Account[balance=25]\n")
        .doesNotContain("WARN varve", "WARN io.varve");
    assertThat(run("mvn", "-B", "test"))
        .contains("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0");
  }

  @Test
  void kotlinBankRunsTagsItsEventAndCachesALazyState(EmbeddedVarve node) throws Exception {
    copy(ROOT.resolve("docs/examples/bank-kotlin"), directory.resolve("project"));
    Files.writeString(directory.resolve("project/src/LazyState.kt"), LAZY_STATE);
    run(
        "mvn",
        "-B",
        "kotlin:compile",
        "org.apache.maven.plugins:maven-dependency-plugin:"
            + Pom.in(ROOT).managedPlugin("maven-dependency-plugin")
            + ":copy-dependencies");

    assertThat(runKotlin("bank.BankKt", node))
        .contains("NotEnoughMoney(missing=40)", "Account(balance=30)");
    try (var events = node.client().read(ReadOptions.matching(Filter.tags("branch:oslo")))) {
      assertThat(events.stream()).hasSize(1);
    }
    assertThat(runKotlin("bank.LazyStateKt", node))
        .contains("sum 3 after 0 folds")
        .doesNotContain("WARN varve", "WARN io.varve");
  }

  private String runKotlin(String mainClass, EmbeddedVarve node) throws Exception {
    String classPath = "target/classes" + File.pathSeparator + "target/dependency/*";
    return run("java", "-cp", classPath, mainClass, node.target());
  }

  private String run(String... command) throws Exception {
    return run(directory.resolve("project"), List.of(command));
  }
}
