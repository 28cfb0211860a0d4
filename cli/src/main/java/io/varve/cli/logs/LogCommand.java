package io.varve.cli.logs;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve log}: the logs of a cluster. */
@Command(
    name = "log",
    synopsisSubcommandLabel = "COMMAND",
    description = "Create, list, limit, restore, move and drop logs.")
public final class LogCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
