package io.varve.cli.groups;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.Counts;
import io.varve.client.GroupStart;
import io.varve.client.GroupStatus;
import io.varve.client.VarveClient;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve group rewind}: moves a group. */
@Command(
    name = "rewind",
    sortOptions = false,
    description = {
      "Move a group to an earlier or later position, and unpark all its sources.",
      "Reactions at or below existing marks are not appended. Without --yes, only shows what"
          + " would be done."
    },
    footer = {"", "Examples:", "  varve group rewind mailer --to 2026-03-01T12:00:00Z --yes"})
public final class GroupRewindCommand extends OneGroupCommand {
  private static final String MARKS_WARNING =
      "warning: a rewind keeps the group's marks. No reaction will be appended for an event at or"
          + " below"
          + " the last version of its source that the group has reacted to, even if that event"
          + " never had one. For a backfill, create a separate group.";

  @Option(
      names = "--to",
      paramLabel = START_LABEL,
      description = "The next event to deliver. Default: first.")
  private String to = "first";

  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public GroupRewindCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    start("--to", to);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    refuseAmbiguousLog(output);
    GroupStart start = start("--to", to);
    boolean future =
        start instanceof GroupStart.AfterTime after && after.time().isAfter(Instant.now());
    String place = future ? "head, because " + to + " is in the future" : to;
    if (!yes) {
      GroupStatus status = groups(client).describe(name());
      warn(output, start);
      throw CommandException.refused(
          "this would move the group %s, which has %s and %s, to %s. Nothing was done: add --yes"
              .formatted(
                  name(),
                  GroupText.waiting(status),
                  Counts.of(status.parkedSources(), "parked source"),
                  place));
    }
    groups(client).rewind(name(), start);
    warn(output, start);
    return printOutcome(output, "rewound", out -> {}, "continues from " + place);
  }

  private static void warn(Output output, GroupStart start) {
    if (!start.equals(GroupStart.head())) {
      output.remark(MARKS_WARNING);
    }
  }
}
