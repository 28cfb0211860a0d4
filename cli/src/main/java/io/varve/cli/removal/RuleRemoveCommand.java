package io.varve.cli.removal;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.Counts;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve rule remove}: removes a retention rule. */
@Command(
    name = "remove",
    sortOptions = false,
    description = {
      "Remove a retention rule. A rule with a shorter prefix, if any, then covers its"
          + " sources.",
      "Without --yes, only counts the events that would expire as a result."
    },
    footer = {"", "Examples:", "  varve rule remove --prefix presence/ --yes"})
public final class RuleRemoveCommand extends EventsCommand {

  @Option(names = "--prefix", required = true, paramLabel = "P", description = "The rule's prefix.")
  private String prefix = "";

  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public RuleRemoveCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (client.rules().list().stream().noneMatch(rule -> rule.prefix().equals(prefix))) {
      throw CommandException.invalid(
          "no rule has exactly the prefix '" + prefix + "'; 'varve rule list' names them",
          "--prefix");
    }
    if (yes) {
      client.rules().remove(prefix);
    }
    long due = yes ? 0 : client.rules().previewRemove(prefix);
    output.result(
        out -> {
          out.writeStringProperty("outcome", yes ? "removed" : "would-remove");
          out.writeStringProperty("prefix", prefix);
          if (!yes) {
            out.writeNumberProperty("wouldExpire", due);
          }
        },
        yes
            ? RuleText.sources(prefix) + ": the rule is removed"
            : "Without that rule, "
                + Counts.of(due, "event")
                + " would expire now.\nNothing was done: add --yes.");
    return ExitCode.DONE;
  }
}
