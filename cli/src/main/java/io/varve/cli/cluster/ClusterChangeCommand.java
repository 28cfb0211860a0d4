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

/** Base class for membership changes. */
abstract class ClusterChangeCommand extends ClientCommand {

  /** Help footer for idempotent commands. */
  static final String REPEATABLE = "Safe to retry: succeeds if the change is already in effect.";

  @Option(
      names = "--expect",
      paramLabel = "ID[,…]",
      hideParamSyntax = true,
      split = ",",
      description = "Change nothing unless these are the current members. Default: no check.")
  private List<String> expected = new ArrayList<>();

  ClusterChangeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  /** Expected member ids; empty = no check. */
  final List<String> expected() {
    return expected;
  }

  /** Returns an admin client whose changes are conditional on {@code --expect}. */
  final ClusterAdmin admin(VarveClient client) {
    return client.admin().expecting(expected);
  }

  static void print(Output output, String outcome, String id) {
    output.result(
        out -> {
          out.writeStringProperty("outcome", outcome);
          out.writeStringProperty("id", id);
        },
        outcome + " " + id);
  }
}
