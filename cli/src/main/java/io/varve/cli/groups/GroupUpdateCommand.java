package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.Filter;
import io.varve.client.GroupUpdate;
import io.varve.client.VarveClient;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.core.JsonGenerator;

/** {@code varve group update}: changes a group's filter or some of its settings. */
@Command(
    name = "update",
    sortOptions = false,
    description = "Change a group's filter or the given settings, and keep the others.",
    footer = {
      "",
      "Examples:",
      "  varve group update mailer --attempts 20 --retry-parked 5m",
      "  varve group update mailer --filter '{\"anyOf\":[{\"types\":[\"Placed\",\"Paid\"]}]}'"
    })
public final class GroupUpdateCommand extends OneGroupCommand {
  @Mixin private EventSelection selection = new EventSelection();

  @Option(names = "--all-events", description = "Remove the group's filter.")
  private boolean allEvents;

  @Mixin private GroupSettingsFlags flags = new GroupSettingsFlags();

  public GroupUpdateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    selection.checkForSubscription();
    if (allEvents && selection.asFilter().isPresent()) {
      throw new UsageException("--all-events excludes the flags that select events");
    }
    if (update().equals(GroupUpdate.none())) {
      throw new UsageException("name a setting to change, such as --attempts");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    GroupUpdate.Result result = groups(client).update(name(), update());
    SettingChanges changes = new SettingChanges(result.previous(), result.current());
    Map<String, Long> positions = result.filterAppliesAfter();
    StringBuilder text = new StringBuilder(changes.text());
    positions.forEach((log, position) ->
        text.append("\nthe filter applies after position %d of %s".formatted(position, log)));
    return printOutcome(
        output,
        "updated",
        out -> {
          changes.writeFields(out);
          if (update().filter().isPresent()) {
            writePositions(out, positions);
          }
        },
        text.toString());
  }

  private static void writePositions(JsonGenerator out, Map<String, Long> positions) {
    out.writeObjectPropertyStart("filterAppliesAfter");
    for (Map.Entry<String, Long> log : positions.entrySet()) {
      out.writeNumberProperty(log.getKey(), log.getValue());
    }
    out.writeEndObject();
  }

  private GroupUpdate update() {
    GroupUpdate settings = flags.given();
    return allEvents
        ? settings.withFilter(Filter.anyEvent())
        : selection.asFilter().map(settings::withFilter).orElse(settings);
  }
}
