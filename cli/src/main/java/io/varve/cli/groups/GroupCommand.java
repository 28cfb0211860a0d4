package io.varve.cli.groups;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve group}: workers that share the events of a log. */
@Command(
    name = "group",
    synopsisSubcommandLabel = "COMMAND",
    description =
        "Manage consumer groups, which share a log's events among workers, in order per source.")
public final class GroupCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
