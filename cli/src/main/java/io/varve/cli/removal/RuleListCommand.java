package io.varve.cli.removal;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Rule;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.RuleJson;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve rule list}: a log's rules. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List a log's retention rules.",
    footer = {"", "Examples:", "  varve rule list --log tenant-acme"})
public final class RuleListCommand extends EventsCommand {

  public RuleListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    List<Rule> rules = client.rules().list();
    rules.forEach(
        rule -> output.result(out -> RuleJson.writeFields(out, rule), RuleText.line(rule)));
    if (rules.isEmpty() && !output.json()) {
      output.line("no rules: every event stays");
    }
    return ExitCode.DONE;
  }
}
