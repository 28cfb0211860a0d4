package io.varve.cli.shares;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve share}: access that follows from data. */
@Command(
    name = "share",
    synopsisSubcommandLabel = "COMMAND",
    description = "Give, withdraw and list users' access to source prefixes.")
public final class ShareCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
