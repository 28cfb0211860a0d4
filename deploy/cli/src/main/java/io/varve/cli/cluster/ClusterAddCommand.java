package io.varve.cli.cluster;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.ClusterAdmin;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve cluster add}: makes a node a member. */
@Command(
    name = "add",
    sortOptions = false,
    description = {
      "Make a node a member, or a member again.",
      "It takes part as soon as it runs and has caught up."
    },
    footer = {
      "",
      "A node that is started with 'join' in its configuration becomes a member by itself.",
      "This command is for one that is to listen only, or that was removed.",
      ClusterChangeCommand.REPEATABLE,
      "",
      "Example:",
      "  varve cluster add node-4 --listener --peer-address db4:4521 --client-address db4:4520"
    })
public final class ClusterAddCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "ID", description = "The node's id.")
  private String id = "";

  @Mixin private MemberAddresses addresses = new MemberAddresses();

  @Option(names = "--listener", description = "It follows without a vote, until it is promoted.")
  private boolean listener;

  public ClusterAddCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ClusterAdmin admin = admin(client);
    if (listener) {
      admin.addListener(id, addresses.peer(), addresses.client());
    } else {
      admin.addMember(id, addresses.peer(), addresses.client());
    }
    print(output, "added", id);
    return ExitCode.DONE;
  }
}
