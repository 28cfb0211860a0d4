package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve cluster transfer-leader}: another member leads. */
@Command(
    name = "transfer-leader",
    sortOptions = false,
    description = "Hand leadership to another member that votes.",
    footer = {
      "",
      "Examples:",
      "  varve cluster transfer-leader node-2",
      "  varve cluster transfer-leader"
    })
public final class ClusterTransferLeaderCommand extends ClientCommand {

  @Parameters(
      paramLabel = "ID",
      arity = "0..1",
      description = "Who shall lead. Default: the voter that has come furthest.")
  private String id = "";

  public ClusterTransferLeaderCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    String leader =
        id.isEmpty()
            ? client.admin().stepDown(ClusterProgress.leader(client))
            : client.admin().transferLeadership(id);
    output.result(
        out -> {
          out.writeStringField("outcome", "transferred");
          out.writeStringField("leaderId", leader);
        },
        leader + " leads");
    return ExitCode.DONE;
  }
}
