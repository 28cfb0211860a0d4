package io.varve.cli.indexes;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve index}: manages field indexes. */
@Command(
    name = "index",
    synopsisSubcommandLabel = "COMMAND",
    description = "Create, list and drop indexes of values in events.")
public final class IndexCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
