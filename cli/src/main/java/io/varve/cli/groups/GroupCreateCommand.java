package io.varve.cli.groups;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.internal.groups.GroupMessages;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve group create}: makes a consumer group. */
@Command(
    name = "create",
    sortOptions = false,
    description = "Create a consumer group. Does nothing if it exists with the same settings.",
    footer = {
      "",
      "Examples:",
      "  varve group create mailer --filter '{\"anyOf\":[{\"types\":[\"OrderPlaced\"]}]}'",
      "  varve group create billing --log-prefix tenant- --from head --attempts 5"
    })
public final class GroupCreateCommand extends OneGroupCommand {
  @Mixin private EventSelection selection = new EventSelection();

  @Option(
      names = "--from",
      paramLabel = START_LABEL,
      description = "Where a new group starts. Default: first.")
  private String from = "first";

  @Mixin private GroupSettingsFlags flags = new GroupSettingsFlags();

  @Option(
      names = "--update",
      description =
          "If the group exists, replace its settings; omitted ones revert to their"
              + " defaults. It keeps its filter. To change that, or only some settings, use 'group update'.")
  private boolean update;

  public GroupCreateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    selection.checkForSubscription();
    start("--from", from);
    settings();
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Groups groups = groups(client);
    GroupSettings settings = settings();
    GroupStart start = start("--from", from);
    // The node does not compare an unset retry interval, so an explicit "off" is compared here.
    boolean retryOff = flags.given().retryParked().filter(Duration::isZero).isPresent();
    Optional<GroupSettings> previous = update || retryOff ? existing(groups) : Optional.empty();
    if (!update && previous.filter(old -> !old.retryParked().isZero()).isPresent()) {
      throw CommandException.refused(
          "the group " + name() + " exists and retries parked sources: use 'varve group update'");
    }

    if (update
        ? groups.createOrUpdate(name(), settings, start)
        : groups.create(name(), settings, start)) {
      return printOutcome(output, "created", out -> {}, "created");
    }
    if (!start.equals(GroupStart.first())) {
      output.remark("--from does not move an existing group: use 'varve group rewind'");
    }
    GroupSettings current = existing(groups).orElse(settings);
    if (!GroupMessages.filterCovers(settings, current)) {
      output.remark("the group keeps its wider filter: use 'varve group update' to narrow it");
    }
    if (update && previous.isPresent()) {
      SettingChanges changes = new SettingChanges(previous.get(), current);
      return printOutcome(output, "updated", changes::writeFields, changes.text());
    }
    String outcome = update ? "updated" : "exists";
    return printOutcome(output, outcome, out -> {}, outcome);
  }

  private Optional<GroupSettings> existing(Groups groups) {
    return groups.list().stream()
        .filter(group -> group.name().equals(name()) && group.isPrefix() == isOfPrefix())
        .map(Group::settings)
        .findFirst();
  }

  private GroupSettings settings() {
    return flags.withDefaults(selection.asFilter());
  }
}
