package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.TextTable;
import io.varve.client.Group;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.json.GroupJson;
import io.varve.client.internal.json.Json;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve group list}: the consumer groups. */
@Command(
    name = "list",
    sortOptions = false,
    description =
        "List the groups of all logs that you may use; with --log, those that consume that log.",
    footer = {"", "Examples:", "  varve group list --log tenant-acme"})
public final class GroupListCommand extends EventsCommand {
  public GroupListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    boolean ofOneLog =
        logFlag().isPresent()
            || !output.console().environment().getOrDefault("VARVE_LOG", "").isEmpty();
    if (ofOneLog) {
      // Fails if the log does not exist, which listing does not check.
      var _ = client.head();
    }
    List<Group> groups = ofOneLog ? client.groups().list() : client.groups().listAll();
    if (output.json()) {
      groups.forEach(group -> output.line(Json.object(out -> GroupJson.writeFields(out, group))));
    } else {
      TextTable table = new TextTable("GROUP", "LOG", "EVENTS");
      groups.forEach(group ->
          table.row(
              group.name(),
              GroupText.logs(group),
              group.settings().filter().map(FilterJson::text).orElse("all")));
      output.line(groups.isEmpty() ? "no groups" : table.toString());
    }
    return ExitCode.DONE;
  }
}
