package io.varve.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Allows {@code --log} before a command's name. It cannot be an inherited option like {@code
 * --target}: some commands take it several times, and those that have no log must refuse it.
 */
final class LeadingLogFlag {
  private static final String FLAG = "--log";

  private LeadingLogFlag() {}

  /**
   * Returns the arguments with each leading {@code --log} moved behind the last subcommand.
   *
   * @throws ParameterException if that command does not take it
   */
  static String[] moveToSubcommand(CommandLine root, List<String> arguments) {
    List<String> result = new ArrayList<>();
    List<String> moved = new ArrayList<>();
    CommandLine command = root;
    int next = 0;
    while (next < arguments.size() && !command.getSubcommands().isEmpty()) {
      String argument = arguments.get(next);
      String name = argument.split("=", 2)[0];
      OptionSpec option = command.getCommandSpec().optionsMap().get(name);
      boolean isLog = name.equals(FLAG);
      if (!isLog && option == null && !command.getSubcommands().containsKey(argument)) {
        break;
      }
      command = command.getSubcommands().getOrDefault(argument, command);
      boolean takesValue = isLog || (option != null && option.arity().min() > 0);
      int end = next + (takesValue && name.equals(argument) ? 2 : 1);
      if (end > arguments.size()) {
        if (isLog) {
          throw new ParameterException(command, FLAG + " needs the name of a log");
        }
        break;
      }
      (isLog ? moved : result).addAll(arguments.subList(next, end));
      next = end;
    }
    if (!moved.isEmpty() && command.getCommandSpec().findOption(FLAG) == null) {
      throw new ParameterException(
          command,
          "'"
              + command.getCommandSpec().qualifiedName()
              + "' takes no "
              + FLAG
              + (command.getSubcommands().isEmpty() ? "" : ", and no subcommand was given"));
    }
    result.addAll(moved);
    result.addAll(arguments.subList(next, arguments.size()));
    return result.toArray(String[]::new);
  }
}
