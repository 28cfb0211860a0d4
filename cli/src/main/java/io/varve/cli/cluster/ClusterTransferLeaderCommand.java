package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve cluster transfer-leader}: transfers leadership. */
@Command(
    name = "transfer-leader",
    sortOptions = false,
    description = "Transfer leadership to another voter.",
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
      description = "The new leader. Default: an up-to-date voter near a majority.")
  private String id = "";

  public ClusterTransferLeaderCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    CompletableFuture<String> transfer =
        id.isEmpty()
            ? client.admin().stepDownAsync(ClusterProgress.leader(client))
            : client.admin().transferLeadershipAsync(id);
    String leader = ClusterProgress.awaitTransfer(client, transfer, output);
    output.result(
        out -> {
          out.writeStringProperty("outcome", "transferred");
          out.writeStringProperty("leaderId", leader);
        },
        leader + " leads");
    return ExitCode.DONE;
  }
}
