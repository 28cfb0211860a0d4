package io.varve.cli.removal;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve rule}: retention rules. */
@Command(
    name = "rule",
    synopsisSubcommandLabel = "COMMAND",
    description = "Set, list and remove retention rules.")
public final class RuleCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
