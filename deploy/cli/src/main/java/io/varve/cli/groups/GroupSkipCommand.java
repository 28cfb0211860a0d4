package io.varve.cli.groups;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.GroupStatus;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve group skip}: skips the event at which a source is parked. */
@Command(
    name = "skip",
    sortOptions = false,
    description = {
      "Skip the event at which a source is parked, and deliver its later events.",
      "Without --yes, only shows which event would be skipped."
    },
    footer = {"", "Examples:", "  varve group skip mailer --source order-7 --yes"})
public final class GroupSkipCommand extends OneGroupCommand {
  @Option(names = "--source", required = true, paramLabel = "S", description = "A parked source.")
  private String source = "";

  @Option(
      names = "--up-to-version",
      paramLabel = "V",
      description = "Also skip the source's later events up to this version.")
  private @Nullable Long upToVersion;

  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public GroupSkipCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (isOfPrefix() && logFlag().isEmpty()) {
      throw new UsageException("with --log-prefix, --log must say which log the source is in");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    GroupStatus.Parked parked = parked(groups(client));
    long upTo = upToVersion == null ? parked.version() : upToVersion;
    if (upTo < parked.version()) {
      throw CommandException.invalid(
          source + " is parked at version " + parked.version() + ", above " + upTo,
          "--up-to-version");
    }
    String which =
        (upTo == parked.version() ? "version " : "versions " + parked.version() + " to ")
            + upTo
            + " of "
            + source;
    if (!yes) {
      throw CommandException.refused(
          "this would skip "
              + which
              + ", which failed with: "
              + parked.error()
              + ". Nothing was done: add --yes");
    }
    // False only if an earlier attempt or another caller already skipped the event.
    boolean unused = groups(client).skip(name(), source, upTo);
    return told(
        output,
        "skipped",
        out -> {
          out.writeStringField("source", source);
          out.writeNumberField("upToVersion", upTo);
        },
        "skipped " + which);
  }

  private GroupStatus.Parked parked(Groups groups) {
    for (int offset = 0; ; ) {
      List<GroupStatus.Parked> page = groups.describe(name(), offset).parked();
      if (page.isEmpty()) {
        throw CommandException.refused(
            "the group " + name() + " has not parked the source " + source);
      }
      Optional<GroupStatus.Parked> found =
          page.stream().filter(one -> one.source().equals(source)).findFirst();
      if (found.isPresent()) {
        return found.get();
      }
      offset += page.size();
    }
  }
}
