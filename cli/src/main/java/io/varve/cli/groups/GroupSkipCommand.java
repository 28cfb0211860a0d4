package io.varve.cli.groups;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Confirmation;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Counts;
import io.varve.client.GroupStatus;
import io.varve.client.GroupStatus.Parked;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Printable;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve group skip}: skips the event at which a source is parked. */
@Command(
    name = "skip",
    sortOptions = false,
    description = {
      "Skip the event at which a source is parked, and deliver its later events.",
      "Without --confirm or --yes, only shows which event would be skipped."
    },
    footer = {
      "",
      "Examples:",
      "  varve group skip mailer --source order-7 --yes",
      "  varve group skip mailer --all"
    })
public final class GroupSkipCommand extends OneGroupCommand {
  private static final int MAX_PREVIEWED = 20;

  @Option(names = "--source", paramLabel = "S", description = "A parked or deferred source.")
  private @Nullable String source;

  @Option(
      names = "--all",
      description = "Skip the failed event of every parked source, except erasure notices.")
  private boolean all;

  @Option(
      names = "--up-to-version",
      paramLabel = "V",
      description = "Also skip the source's later events up to this version.")
  private @Nullable Long upToVersion;

  @Mixin private final Confirmation confirmation = new Confirmation();

  public GroupSkipCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    confirmation.check();
    if (all == (source != null)) {
      throw new UsageException("give either --source or --all");
    }
    if (all && upToVersion != null) {
      throw new UsageException("--up-to-version needs --source");
    }
    if (!all && isOfPrefix() && logFlag().isEmpty()) {
      throw new UsageException("with --log-prefix, --log must say which log the source is in");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    refuseAmbiguousLog(output);
    Groups groups = groups(client);
    // Collect first: skipping shifts the pages, and a source may be parked again at its next event.
    List<Parked> selected = select(groups, output);
    if (!confirmation.isGiven()) {
      if (selected.isEmpty()) {
        throw CommandException.refused("the group " + name() + " has no parked event to skip");
      }
      throw CommandException.refused(
          "this would skip " + preview(selected) + plan(selected).hint());
    }
    confirmation.verify(() -> plan(selected), "other events are parked, or the arguments differ");

    int skipped = 0;
    for (Parked parked : selected) {
      Groups ofLog = isOfPrefix() ? groups.inLog(parked.log()) : groups;
      OptionalLong last = ofLog.skipUpTo(name(), parked.source(), upTo(parked));
      if (last.isPresent()) {
        report(output, parked, last.getAsLong());
        skipped++;
      }
    }
    if (skipped < selected.size()) {
      throw CommandException.refused(
          Counts.of(selected.size() - skipped, "source")
              + " no longer parked: resumed or skipped meanwhile, possibly by a call of this"
              + " command whose response was lost");
    }
    if (all) {
      output.remark(Counts.of(skipped, "event") + " skipped");
    }
    return ExitCode.DONE;
  }

  private Confirmation.Plan plan(List<Parked> selected) {
    return new Confirmation.Plan(
        selected.stream().mapToLong(Parked::position).max().orElse(0),
        selected.stream()
            .map(one ->
                List.of(
                        name(),
                        one.log(),
                        one.source(),
                        one.position(),
                        upTo(one),
                        skippedEvents(one))
                    .toString())
            .sorted()
            .toList());
  }

  /** At most; a source can grow towards {@code --up-to-version}. */
  private long skippedEvents(Parked parked) {
    return Math.min(parked.events(), upTo(parked) - parked.version() + 1);
  }

  private List<Parked> select(Groups groups, Output output) {
    Collection<Parked> every = listParked(groups);
    if (all) {
      long notices = every.stream().filter(Parked::erasureNotice).count();
      if (notices > 0) {
        output.remark(
            "--all leaves "
                + Counts.of(notices, "erasure notice")
                + " parked: fix the handler and resume, or skip with --source");
      }
      return every.stream().filter(one -> !one.erasureNotice()).toList();
    }
    Parked parked =
        every.stream()
            .filter(one -> one.source().equals(source))
            .findFirst()
            .or(() -> deferred(groups))
            .orElseThrow(() ->
                CommandException.refused(
                    "the group " + name() + " has not parked the source " + source));
    if (upTo(parked) < parked.version()) {
      throw CommandException.invalid(
          source + " is parked at version " + parked.version() + ", above " + upToVersion,
          "--up-to-version");
    }
    return List.of(parked);
  }

  private Optional<Parked> deferred(Groups groups) {
    return groups.describe(name()).failing().stream()
        .filter(one -> one.source().equals(source) && GroupText.isDeferred(one))
        .findFirst()
        .map(one ->
            new Parked(
                one.log(),
                one.source(),
                one.version(),
                one.position(),
                one.attempts(),
                one.error(),
                Instant.EPOCH,
                1,
                false));
  }

  private Collection<Parked> listParked(Groups groups) {
    // Pages overlap if more sources are parked meanwhile.
    Map<List<String>, Parked> found = new LinkedHashMap<>();
    int offset = 0;
    GroupStatus page;
    do {
      page = groups.describe(name(), offset);
      page.parked().forEach(one -> found.putIfAbsent(List.of(one.log(), one.source()), one));
      offset += page.parked().size();
    } while (offset < page.parkedSources());
    return found.values();
  }

  private long upTo(Parked parked) {
    return upToVersion == null ? parked.version() : upToVersion;
  }

  private String preview(List<Parked> selected) {
    if (!all) {
      return preview(selected.get(0)) + ". ";
    }
    return "the failed events of "
        + Counts.of(selected.size(), "parked source")
        + selected.stream()
            .limit(MAX_PREVIEWED)
            .map(one -> "\n  " + preview(one))
            .collect(Collectors.joining())
        + (selected.size() > MAX_PREVIEWED ? "\n  …\n" : "\n");
  }

  private String preview(Parked parked) {
    return events(parked, upTo(parked), /* atMost= */ true)
        + ", which failed with: "
        + Printable.line(parked.error());
  }

  /** Prints one skip at once, so that an interrupted command leaves a record. */
  private void report(Output output, Parked parked, long last) {
    printOutcome(
        output,
        "skipped",
        out -> {
          out.writeStringProperty("source", parked.source());
          out.writeNumberProperty("upToVersion", last);
          out.writeStringProperty("log", parked.log());
        },
        "skipped "
            + events(parked, last, /* atMost= */ false)
            + (last < upTo(parked) ? "; later versions will be delivered" : ""));
    output.flush();
  }

  private String events(Parked parked, long last, boolean atMost) {
    String log = isOfPrefix() ? " in " + parked.log() : "";
    if (parked.source().isEmpty()) {
      return "the gap marker at position " + parked.position() + log;
    }
    String versions =
        last == parked.version()
            ? "version "
            : "versions " + parked.version() + (atMost ? " to at most " : " to ");
    return versions
        + last
        + " of "
        + Printable.line(parked.source())
        + log
        + (parked.erasureNotice() ? " (an erasure notice)" : "");
  }
}
