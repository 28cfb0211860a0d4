package io.varve.cli.groups;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.Counts;
import io.varve.client.GroupStatus;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve group delete}: removes a group. */
@Command(
    name = "delete",
    sortOptions = false,
    description = {
      "Delete a group and its progress. A new group with the same name reacts to all"
          + " events again.",
      "Without --yes, only shows what would be deleted."
    },
    footer = {"", "Examples:", "  varve group delete mailer --yes"})
public final class GroupDeleteCommand extends OneGroupCommand {
  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public GroupDeleteCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    // Fails if the group does not exist.
    GroupStatus status = groups(client).describe(name());
    if (!yes) {
      throw CommandException.refused(
          "this would delete the group %s, which has %s and %s. Nothing was done: add --yes"
              .formatted(
                  name(),
                  GroupText.waiting(status),
                  Counts.of(status.consumers().size(), "consumer")));
    }
    var _ = groups(client).delete(name());
    return printOutcome(output, "deleted", out -> {}, "deleted");
  }
}
