package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.proto.features.Capability;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve cluster activate}: activates a new format level. */
@Command(
    name = "activate",
    sortOptions = false,
    description = {
      "Finish an upgrade by activating the new release's format level.",
      "",
      "Fails until every member supports that level. If a release has no new level, there is nothing to activate.",
      "This cannot be undone: older releases refuse the log afterwards."
    },
    footer = {"", ClusterChangeCommand.REPEATABLE, "", "Example:", "  varve cluster activate"})
public final class ClusterActivateCommand extends ClientCommand {

  public ClusterActivateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    ClusterDescription cluster = client.describe();
    int newest = Math.max(Capability.NEWEST_LEVEL, cluster.newestFormatLevel());
    // The leader activates the highest level that it knows, which may be an older release's.
    int level = client.admin().activate();
    if (level < newest) {
      throw CommandException.refused(
          "format level %d is active, but level %d is not, because the leader runs an older release. Upgrade %s, and run this command again"
              .formatted(level, newest, outdated(cluster, newest)));
    }
    output.result(
        out -> {
          out.writeStringProperty("outcome", "activated");
          out.writeNumberProperty("formatLevel", level);
        },
        "format level " + level + " is active");
    return ExitCode.DONE;
  }

  private static String outdated(ClusterDescription cluster, int level) {
    List<String> ids =
        cluster.members().stream()
            .filter(member -> member.reachable() && member.formatLevel() < level)
            .map(ClusterDescription.Member::id)
            .toList();
    return ids.isEmpty() ? "every member" : String.join(", ", ids);
  }
}
