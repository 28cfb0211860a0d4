package io.varve.cli.removal;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Erasures;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.ErasureJson;
import io.varve.client.internal.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve erase status}: whether erased bytes have left the disks. */
@Command(
    name = "status",
    sortOptions = false,
    description = {
      "Show whether all erased or dropped data, in any log, has been purged from the"
          + " members' files.",
      "Members purge automatically within a day."
    },
    footer = {
      "",
      "Exits with 0 if the purge is complete, and with 4 if not. Even with 0, check the copies and former clusters that it lists.",
      "",
      "Examples:",
      "  varve erase status --wait"
    })
public final class EraseStatusCommand extends ClientCommand {

  private static final long POLL_MILLIS = 500;

  @Option(names = "--wait", description = "Start the purge now and wait for it to finish.")
  private boolean waits;

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      description = "Timeout for --wait, such as 90s or 2h. Default: 1h.")
  private String timeout = "1h";

  @Option(
      names = "--log",
      paramLabel = "NAME",
      description = "Has no effect: the status covers all logs.")
  @SuppressWarnings("unused") // Scripts can pass the same --log to every erase command.
  private String log = "";

  public EraseStatusCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    var _ = timeout();
  }

  private Duration timeout() {
    return DurationFlags.parse("--patience", timeout);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    Erasures.Status status = waits ? await(client.erasures(), output) : client.erasures().status();
    output.result(out -> ErasureJson.writeFields(out, status), text(status));
    return status.gone() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private Erasures.Status await(Erasures erasures, Output output) throws InterruptedException {
    Instant end = Instant.now().plus(timeout());
    Set<Erasures.Pending> reported = new HashSet<>();
    Erasures.Status status = erasures.purge();
    while (!status.gone() && Instant.now().isBefore(end)) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      Set<String> done = new TreeSet<>(ids(status));
      status = erasures.purge();
      done.removeAll(ids(status));
      if (!status.gone()) {
        done.forEach(id -> output.remark(id + ": done"));
      }
      status.pending().stream()
          .filter(reported::add)
          .forEach(member -> output.remark(line(member)));
    }
    return status;
  }

  private static List<String> ids(Erasures.Status status) {
    return status.pending().stream().map(Erasures.Pending::id).toList();
  }

  private static String line(Erasures.Pending member) {
    return member.id() + ": " + member.state();
  }

  private static String text(Erasures.Status status) {
    String copies =
        status.copies().isEmpty()
            ? ""
            : "\nCopies that no erasure or drop reaches:\n  "
                + String.join("\n  ", status.copies());
    String gone = copies.isEmpty() ? "gone" : "gone, except for the copies below";
    if (status.gone() && status.newest().isEmpty()) {
      return gone + ": nothing was ever erased or dropped here" + copies;
    }
    List<String> lines = new ArrayList<>();
    String erased =
        "what was erased or dropped"
            + status.newest().map(time -> " up to " + Json.time(time)).orElse("");
    lines.add(
        status.gone()
            ? gone + ": no member's files have " + erased
            : "pending: these may still have " + erased);
    status.pending().forEach(member -> lines.add("  " + line(member)));
    if (!copies.isEmpty()) {
      lines.add(copies.strip());
    }
    lines.add("Beyond the cluster's reach:");
    lines.add("  older backups and exports, until they are deleted");
    lines.add("  devices and projections, until they catch up");
    if (status.mayMatchExpired()) {
      lines.add(
          "  expired events that a filter or position may have matched, in older backups and"
              + " projections; a restore names the erasures to repeat");
    }
    if (!status.removedMembers().isEmpty()) {
      lines.add("  the disks of former members: " + String.join(", ", status.removedMembers()));
    }
    status.formerClusters().stream()
        .collect(
            Collectors.groupingBy(
                Erasures.FormerCluster::clusterId,
                TreeMap::new,
                Collectors.mapping(Erasures.FormerCluster::log, Collectors.joining(", "))))
        .forEach((cluster, logs) ->
            lines.add(
                ("  the backups of cluster %s, and its files until its own status says"
                        + " gone and lists no copy of these logs: %s")
                    .formatted(cluster, logs)));
    if (status.newest().isPresent()) {
      lines.add(
          status.backedUp()
              ? "A backup has recorded it, so a restore from that target repeats it."
              : "No backup has recorded it yet: until one has, a restore may bring it back.");
    }
    return String.join("\n", lines);
  }
}
