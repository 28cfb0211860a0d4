package io.varve.cli.gateway.clients;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve token}: manages gateway clients. */
@Command(
    name = "token",
    synopsisSubcommandLabel = "COMMAND",
    description = "Manage the keys, grants and tokens of gateway clients.")
public final class TokenCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
