package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(SharedCluster.class)
class LeadingLogFlagTest {
  @Test
  void logFlagIsAcceptedBeforeAndBetweenCommandNames(Cli cli) {
    assertThat(run(cli, "log create read").exit()).isZero();

    assertThat(run(cli, "--log read append --source leading --type Chosen").exit()).isZero();
    assertThat(run(cli, "group --log read create leading").exit()).isZero();

    assertThat(run(cli, "read --log read").out()).contains("Chosen");
    assertThat(run(cli, "--deadline 60 --log=read --json read").out()).contains("Chosen");
    assertThat(run(cli, "read --source leading").out()).isEmpty();
    assertThat(run(cli, "--log read group describe leading --json").out()).contains("\"read\"");

    assertThat(run(cli, "--log read group delete leading --yes").exit()).isZero();
    assertThat(run(cli, "log drop read --yes").exit()).isZero();
  }

  @Test
  void optionValueMayEqualSubcommandName(Cli cli) {
    assertThat(run(cli, "erase --source status --json").done().get("events").asInt()).isZero();
  }

  @Test
  void eraseStatusAcceptsTheFlag(Cli cli) {
    assertThat(run(cli, "erase --log default status --json").out()).contains("\"gone\"");
  }

  @Test
  void verifyRefusesAnUnknownLog(Cli cli) {
    Cli.Result result = run(cli, "--log nope verify");

    assertThat(result.exit()).isOne();
    assertThat(result.err()).contains("there is no log named");
  }

  @Tag("integration")
  @ParameterizedTest
  @CsvSource({
    "--log a cluster describe, takes no",
    "--log a log drop b, takes no",
    "--log a backup dir, takes no",
    "--log a raed, no subcommand was given",
    "--log a bench append --logs 2, exclude each other",
    "--log a read --log b, only once",
    "--log= read, is empty",
    "erase --log, needs the name"
  })
  void misplacedLogIsAUsageError(String arguments, String message, Cli cli) {
    Cli.Result result = run(cli, arguments);

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("--log", message);
  }

  private static Cli.Result run(Cli cli, String arguments) {
    return cli.run(arguments.split(" ", -1));
  }
}
