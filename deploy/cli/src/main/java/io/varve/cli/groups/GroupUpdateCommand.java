package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.GroupUpdate;
import io.varve.client.UnimplementedException;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code varve group update}: changes some of a group's settings. */
@Command(
    name = "update",
    sortOptions = false,
    description = "Change the given settings of a group, and keep the others.",
    footer = {"", "Examples:", "  varve group update mailer --attempts 20 --retry-parked 5m"})
public final class GroupUpdateCommand extends OneGroupCommand {
  @Mixin private GroupSettingsFlags flags = new GroupSettingsFlags();

  public GroupUpdateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (flags.given().equals(GroupUpdate.none())) {
      throw new UsageException("name a setting to change, such as --attempts");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    GroupUpdate.Result result;
    try {
      result = groups(client).update(name(), flags.given());
    } catch (UnimplementedException e) {
      throw new UnimplementedException(
          e.getMessage()
              + ". Upgrade all nodes, or pass all settings to 'varve group create --update'");
    }
    SettingChanges changes = new SettingChanges(result.previous(), result.current());
    return told(output, "updated", changes::writeFields, changes.text());
  }
}
