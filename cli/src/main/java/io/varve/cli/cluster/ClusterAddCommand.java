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
      "Add a node to the cluster, or readmit a removed one.",
      "The node takes part once it is running and has caught up."
    },
    footer = {
      "",
      "A node started with 'join' in its configuration becomes a member automatically.",
      "Use this command for a listener, or for a node that was removed.",
      ClusterChangeCommand.REPEATABLE,
      "",
      "Example:",
      "  varve cluster add node-4 --listener --peer-address db4:4521 --client-address db4:4520"
    })
public final class ClusterAddCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "ID", description = "The node's id.")
  private String id = "";

  @Mixin private MemberAddresses addresses = new MemberAddresses();

  @Option(
      names = "--listener",
      description =
          "Add it as a listener (learner), which replicates but does not vote until promoted.")
  private boolean listener;

  @Option(
      names = "--standby",
      description =
          "Add it as a listener that clients are not sent to, such as one in another site.")
  private boolean standby;

  public ClusterAddCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ClusterAdmin admin = admin(client);
    if (standby) {
      admin.addStandby(id, addresses.peer(), addresses.client());
    } else if (listener) {
      admin.addListener(id, addresses.peer(), addresses.client());
    } else {
      admin.addMember(id, addresses.peer(), addresses.client());
    }
    print(output, "added", id);
    return ExitCode.DONE;
  }
}
