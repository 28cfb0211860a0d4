package io.varve.cli;

import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Lifetime;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Lists the commands of {@link Subcommands}. */
final class CommandNames {
  private CommandNames() {}

  /** Returns names such as "log create", but not "log", which requires a subcommand. */
  static List<String> all() {
    CommandLine root = new CommandLine(CommandSpec.create());
    // Completion builds every command.
    Subcommands.addTo(
        root, List.of("completion"), new GlobalOptions(), Console.system(new Lifetime.OfProcess()));
    List<String> names = new ArrayList<>();
    for (CommandLine command : root.getSubcommands().values()) {
      String name = command.getCommandName();
      if (!command.getCommandSpec().usageMessage().synopsisSubcommandLabel().equals("COMMAND")) {
        names.add(name);
      }
      command.getSubcommands().keySet().forEach(child -> names.add(name + " " + child));
    }
    return names;
  }
}
