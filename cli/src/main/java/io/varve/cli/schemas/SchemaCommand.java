package io.varve.cli.schemas;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code varve schema}: payload schemas. */
@Command(
    name = "schema",
    synopsisSubcommandLabel = "COMMAND",
    description = "Add, list and check the JSON Schemas of event types, and set their mode.")
public final class SchemaCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
