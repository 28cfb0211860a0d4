package io.varve.cli.cluster;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve cluster replace}: a new node takes the place of a member. */
@Command(
    name = "replace",
    sortOptions = false,
    description = {
      "Replace a member, running or not, with a new node.",
      "Adds the new node in the old one's role, waits until it has caught up, then removes the old one."
    },
    footer = {
      "",
      "Start the new node, with 'join' in its configuration, before or while this command runs; to replace a listener or standby, only while it runs.",
      ClusterChangeCommand.REPEATABLE,
      "",
      "Example:",
      "  varve cluster replace node-3 node-4 --peer-address db4:4521 --client-address db4:4520"
    })
public final class ClusterReplaceCommand extends ClusterChangeCommand {

  @Parameters(index = "0", paramLabel = "OLD", description = "Id of the member to remove.")
  private String old = "";

  @Parameters(index = "1", paramLabel = "NEW", description = "Id of the node to add.")
  private String next = "";

  @Mixin private MemberAddresses addresses = new MemberAddresses();

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationFlags.OrSeconds.class,
      defaultValue = "10m",
      description = "How long the new node may take to catch up. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ZERO;

  public ClusterReplaceCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (old.equals(next)) {
      throw new UsageException("OLD and NEW are the same; the new node needs a different id");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    ClusterDescription cluster = client.describe();
    requireKnown(cluster);
    // After the removal, a repeated command must not change the new member's role.
    String model = cluster.removedMembers().contains(old) ? next : old;
    boolean listens =
        cluster.members().stream()
            .anyMatch(member -> member.id().equals(model) && member.listener());
    if (cluster.standbys().contains(model)) {
      admin(client).addStandby(next, addresses.peer(), addresses.client());
    } else if (listens) {
      admin(client).addListener(next, addresses.peer(), addresses.client());
    } else {
      admin(client).addMember(next, addresses.peer(), addresses.client());
    }
    output.remark("waiting until " + next + " has caught up" + (listens ? "" : " and votes"));
    if (!(listens
        ? ClusterProgress.catchesUp(client, next, timeout)
        : ClusterProgress.votes(client, next, timeout))) {
      throw new CommandException(
          ExitCode.UNAVAILABLE,
          "DEADLINE_EXCEEDED",
          next
              + (listens ? " has not caught up yet, and " : " does not vote yet, and ")
              + old
              + " is still a member. Check that "
              + next
              + " is running, and repeat the command",
          "");
    }
    List<String> between = new ArrayList<>(expected());
    if (!between.isEmpty() && !between.contains(next)) {
      between.add(next);
    }
    client.admin().expecting(between).removeMember(old);
    output.result(
        out -> {
          out.writeStringProperty("outcome", "replaced");
          out.writeStringProperty("id", next);
          out.writeStringProperty("replacedId", old);
        },
        "replaced " + old + " by " + next);
    return ExitCode.DONE;
  }

  /** Runs before any change: a misspelt id would leave one member too many. */
  private void requireKnown(ClusterDescription cluster) {
    boolean known =
        cluster.removedMembers().contains(old)
            || cluster.members().stream().anyMatch(member -> member.id().equals(old));
    if (!known) {
      throw CommandException.refused(
          "there is no member "
              + old
              + "; the members are "
              + cluster.members().stream().map(ClusterDescription.Member::id).sorted().toList());
    }
  }
}
