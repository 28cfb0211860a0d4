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
          out.writeStringField("clusterId", text(cluster.clusterId()));
          out.writeStringField("logIdentity", text(cluster.logIdentity()));
          out.writeStringField("nodeId", cluster.nodeId());
          out.writeStringField("leaderId", cluster.leaderId().orElse(""));
          out.writeNumberField("term", cluster.term());
          out.writeArrayFieldStart("members");
          for (Member member : cluster.members()) {
            out.writeStartObject();
            out.writeStringField("id", member.id());
            out.writeStringField("clientAddress", member.clientAddress());
            out.writeStringField("peerAddress", member.peerAddress());
            out.writeStringField("role", role(member));
            out.writeBooleanField("reachable", member.reachable());
            out.writeNumberField("head", member.head());
            out.writeNumberField("appliedIndex", member.appliedIndex());
            out.writeBooleanField("listener", member.listener());
            if (cluster.standbys().contains(member.id())) {
              out.writeBooleanField("standby", true);
            }
            out.writeNumberField("formatLevel", member.formatLevel());
            if (member.link().isPresent()) {
              Link link = member.link().get();
              out.writeNumberField("silentSeconds", link.silence().toMillis() / 1e3);
              if (link.refillBytes() > 0) {
                out.writeNumberField("refillBytes", link.refillBytes());
                out.writeNumberField("refillSentBytes", link.refillSentBytes());
              }
            }
            if (member.diverged().isPresent()) {
              out.writeStringField("diverged", member.diverged().get());
            }
            out.writeEndObject();
          }
          out.writeEndArray();
          out.writeArrayFieldStart("removedMembers");
          for (String removed : cluster.removedMembers()) {
            out.writeString(removed);
          }
          out.writeEndArray();
          out.writeNumberField("formatLevel", cluster.formatLevel());
          out.writeNumberField("newestFormatLevel", cluster.newestFormatLevel());
          out.writeArrayFieldStart("activationWaitsFor");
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
