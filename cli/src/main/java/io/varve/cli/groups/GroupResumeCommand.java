package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.Counts;
import io.varve.client.VarveClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve group resume}: delivers parked sources again. */
@Command(
    name = "resume",
    sortOptions = false,
    description = "Redeliver parked sources, starting with the events that failed.",
    footer = {"", "Examples:", "  varve group resume mailer --source order-7"})
public final class GroupResumeCommand extends OneGroupCommand {
  @Option(
      names = "--source",
      paramLabel = "S",
      description = "Resume only this source. Default: all.")
  private @Nullable String source;

  public GroupResumeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    long resumed =
        source == null ? groups(client).resumeAll(name()) : groups(client).resume(name(), source);
    return printOutcome(
        output,
        "resumed",
        out -> out.writeNumberProperty("sources", resumed),
        Counts.of(resumed, "parked source") + " resumed");
  }
}
