package io.varve.cli.timers;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve timer}: events that are appended later. */
@Command(
    name = "timer",
    synopsisSubcommandLabel = "COMMAND",
    description = "Set, cancel, list, import and pause timers.")
public final class TimerCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
