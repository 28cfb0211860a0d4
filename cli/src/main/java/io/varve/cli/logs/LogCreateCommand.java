package io.varve.cli.logs;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve log create}: makes logs. */
@Command(
    name = "create",
    sortOptions = false,
    description = "Create logs. Existing logs are left unchanged.",
    footer = {"", "Examples:", "  varve log create tenant-acme tenant-birch"})
public final class LogCreateCommand extends ClientCommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "1..*",
      description = "Log name: 1 to 128 characters of A-Za-z0-9._-, not starting with _.")
  private List<String> names = new ArrayList<>();

  public LogCreateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Set<String> created = Set.copyOf(client.logs().create(names));
    for (String name : new LinkedHashSet<>(names)) {
      String outcome = created.contains(name) ? "created" : "exists";
      output.result(
          out -> {
            out.writeStringProperty("outcome", outcome);
            out.writeStringProperty("log", name);
          },
          name + ": " + outcome);
    }
    return ExitCode.DONE;
  }
}
