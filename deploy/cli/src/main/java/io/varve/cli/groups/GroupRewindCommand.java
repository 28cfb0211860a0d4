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

/** {@code varve group rewind}: moves a group. */
@Command(
    name = "rewind",
    sortOptions = false,
    description = {
      "Move a group to an earlier or later position, and unpark all its sources.",
      "Reactions that have landed do not land again. Without --yes, only shows what"
          + " would be done."
    },
    footer = {"", "Examples:", "  varve group rewind mailer --to 2026-03-01T12:00:00Z --yes"})
public final class GroupRewindCommand extends OneGroupCommand {
  @Option(
      names = "--to",
      paramLabel = GroupStartParser.LABEL,
      description = "The next event to deliver. Default: first.")
  private String to = "first";

  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public GroupRewindCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    GroupStartParser.parse("--to", to);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (!yes) {
      GroupStatus status = groups(client).describe(name());
      throw CommandException.refused(
          "this would move the group %s, which has %s and %s, to %s. Nothing was done: add --yes"
              .formatted(
                  name(),
                  GroupText.waiting(status),
                  Counts.of(status.parkedSources(), "parked source"),
                  to));
    }
    groups(client).rewind(name(), GroupStartParser.parse("--to", to));
    return told(output, "rewound", out -> {}, "goes on from " + to);
  }
}
