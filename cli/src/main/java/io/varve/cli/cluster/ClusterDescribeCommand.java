package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.MemberText;
import io.varve.cli.text.TextTable;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Link;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code varve cluster describe}: members, leader and replication progress. */
@Command(
    name = "describe",
    sortOptions = false,
    description = "Print the members, the leader, and each member's replication progress.",
    footer = {"", "Example:", "  varve cluster describe --target localhost:4701 --json"})
public final class ClusterDescribeCommand extends ClientCommand {

  public ClusterDescribeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ClusterDescription cluster = client.describe();
    output.result(
        out -> {
          out.writeStringProperty("clusterId", text(cluster.clusterId()));
          out.writeStringProperty("logIdentity", text(cluster.logIdentity()));
          out.writeStringProperty("nodeId", cluster.nodeId());
          out.writeStringProperty("leaderId", cluster.leaderId().orElse(""));
          out.writeNumberProperty("term", cluster.term());
          out.writeArrayPropertyStart("members");
          for (Member member : cluster.members()) {
            out.writeStartObject();
            out.writeStringProperty("id", member.id());
            out.writeStringProperty("clientAddress", member.clientAddress());
            out.writeStringProperty("peerAddress", member.peerAddress());
            out.writeStringProperty("role", role(member));
            out.writeBooleanProperty("reachable", member.reachable());
            out.writeNumberProperty("head", member.head());
            out.writeNumberProperty("appliedIndex", member.appliedIndex());
            out.writeBooleanProperty("listener", member.listener());
            if (cluster.standbys().contains(member.id())) {
              out.writeBooleanProperty("standby", true);
            }
            out.writeNumberProperty("formatLevel", member.formatLevel());
            if (member.link().isPresent()) {
              Link link = member.link().get();
              out.writeNumberProperty("silentSeconds", link.silence().toMillis() / 1e3);
              if (link.refillBytes() > 0) {
                out.writeNumberProperty("refillBytes", link.refillBytes());
                out.writeNumberProperty("refillSentBytes", link.refillSentBytes());
              }
            }
            if (member.diverged().isPresent()) {
              out.writeStringProperty("diverged", member.diverged().get());
            }
            out.writeEndObject();
          }
          out.writeEndArray();
          out.writeArrayPropertyStart("removedMembers");
          for (String removed : cluster.removedMembers()) {
            out.writeString(removed);
          }
          out.writeEndArray();
          out.writeNumberProperty("formatLevel", cluster.formatLevel());
          out.writeNumberProperty("newestFormatLevel", cluster.newestFormatLevel());
          out.writeArrayPropertyStart("activationWaitsFor");
          for (String member : cluster.activationWaitsFor()) {
            out.writeString(member);
          }
          out.writeEndArray();
        },
        text(cluster));
    return ExitCode.DONE;
  }

  private static String text(ClusterDescription cluster) {
    TextTable table = new TextTable("NODE", "ROLE", "HEAD", "APPLIED", "CLIENTS", "PEERS");
    for (Member member : cluster.members()) {
      table.row(
          member.id(),
          member.reachable() ? role(member) : "unreachable",
          member.reachable() ? Long.toString(member.head()) : "",
          member.reachable() ? Long.toString(member.appliedIndex()) : "",
          member.clientAddress(),
          member.peerAddress());
    }
    return "cluster "
        + cluster.clusterId().map(UUID::toString).orElse("(not bootstrapped)")
        + ", log "
        + cluster.logIdentity().map(UUID::toString).orElse("(not known yet)")
        + "\n"
        + cluster.leaderId().map(leader -> "leader " + leader).orElse("no leader known")
        + ", term "
        + cluster.term()
        + ", as "
        + cluster.nodeId()
        + " sees it\n"
        + formatLevel(cluster)
        + "\n"
        + table
        + cluster.members().stream()
            .map(ClusterDescribeCommand::notes)
            .collect(Collectors.joining())
        + (cluster.standbys().isEmpty()
            ? ""
            : "\nstandby: " + String.join(", ", cluster.standbys()))
        + (cluster.removedMembers().isEmpty()
            ? ""
            : "\nremoved: " + String.join(", ", cluster.removedMembers()));
  }

  private static String notes(Member member) {
    return Stream.of(MemberText.refill(member), MemberText.silence(member), member.diverged())
        .flatMap(Optional::stream)
        .map(note -> "\n" + member.id() + ": " + note)
        .collect(Collectors.joining());
  }

  private static String formatLevel(ClusterDescription cluster) {
    String active = "format level " + cluster.formatLevel();
    if (cluster.newestFormatLevel() == cluster.formatLevel()) {
      return active;
    }
    List<String> waitingFor = cluster.activationWaitsFor();
    return active
        + "; level "
        + cluster.newestFormatLevel()
        + (waitingFor.isEmpty()
            ? " can be activated: varve cluster activate"
            : " waits for " + String.join(", ", waitingFor));
  }

  private static String role(Member member) {
    return member.role().name().toLowerCase(Locale.ROOT);
  }

  private static String text(Optional<UUID> id) {
    return id.map(UUID::toString).orElse("");
  }
}
