package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.GroupStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.GroupJson;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve group describe}: prints a group's status. */
@Command(
    name = "describe",
    sortOptions = false,
    description =
        "Print a group's backlog and its age, its consumers, and why sources fail or are parked.",
    footer = {"", "Examples:", "  varve group describe mailer"})
public final class GroupDescribeCommand extends OneGroupCommand {
  @Option(
      names = "--parked-offset",
      paramLabel = "N",
      description = "Skip this many parked sources; 1,000 are listed at a time.")
  private int parkedOffset;

  public GroupDescribeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (parkedOffset < 0) {
      throw new UsageException("--parked-offset must be 0 or more: " + parkedOffset);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    GroupStatus status = groups(client).describe(name(), parkedOffset);
    Instant now = Instant.now();
    output.result(
        out -> GroupJson.writeFields(out, status, now), GroupText.of(status, parkedOffset, now));
    return ExitCode.DONE;
  }
}
