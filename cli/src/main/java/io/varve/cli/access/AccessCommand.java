package io.varve.cli.access;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve access}: the tokens of services. */
@Command(
    name = "access",
    synopsisSubcommandLabel = "COMMAND",
    description = "Manage the access tokens that services use to call the nodes.")
public final class AccessCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
