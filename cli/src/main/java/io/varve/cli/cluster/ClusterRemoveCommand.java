package io.varve.cli.cluster;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.ClusterAdmin;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve cluster remove}: removes members. */
@Command(
    name = "remove",
    sortOptions = false,
    description = {
      "Remove members permanently, one at a time, whether they are running or not.",
      "A leader first transfers leadership. A removed node cannot rejoin until it is"
          + " added again."
    },
    footer = {
      "",
      ClusterChangeCommand.REPEATABLE,
      "",
      "Example:",
      "  varve cluster remove node-3 --expect node-1,node-2,node-3,node-4"
    })
public final class ClusterRemoveCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "ID", arity = "1..*", description = "The members' ids.")
  private List<String> ids = new ArrayList<>();

  @Option(
      names = "--even-without-majority",
      description =
          "Remove even if too few of the other voters respond. Appends then fail until a"
              + " majority responds.")
  private boolean evenWithoutMajority;

  public ClusterRemoveCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Set<String> expected = new TreeSet<>(expected());
    for (String id : ids) {
      ClusterAdmin admin = client.admin().expecting(expected);
      if (evenWithoutMajority) {
        admin.removeMemberEvenWithoutMajority(id);
      } else {
        admin.removeMember(id);
      }
      expected.remove(id);
      print(output, "removed", id);
      output.flush();
    }
    return ExitCode.DONE;
  }
}
