package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.ClusterAdmin;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** A command that changes who belongs to the cluster. */
abstract class ClusterChangeCommand extends ClientCommand {

  /** What stands below the help of every such command. */
  static final String REPEATABLE = "Safe to retry: succeeds if the change is already in effect.";

  @Option(
      names = "--expect",
      paramLabel = "ID[,…]",
      split = ",",
      description = "Change nothing unless these are the current members. Default: no check.")
  private List<String> expected = new ArrayList<>();

  ClusterChangeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  /** Ids of the members that the caller expects; none = it does not matter. */
  final List<String> expected() {
    return expected;
  }

  /** What makes the change, if the members are as expected. */
  final ClusterAdmin admin(VarveClient client) {
    return client.admin().expecting(expected);
  }

  /** Prints what a member is now. */
  static void print(Output output, String outcome, String id) {
    output.result(
        out -> {
          out.writeStringField("outcome", outcome);
          out.writeStringField("id", id);
        },
        outcome + " " + id);
  }
}
