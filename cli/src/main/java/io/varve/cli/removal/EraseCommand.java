package io.varve.cli.removal;

import io.varve.cli.command.Confirmation;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Counts;
import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.Head;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.json.ErasureJson;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.text.Printable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve erase}: erases the content of events. */
@Command(
    name = "erase",
    sortOptions = false,
    description = {
      "Erase the content of events permanently. Positions, versions, times and sources"
          + " remain.",
      "Erasing a key's newest event also erases its older ones. Without --confirm or --yes, only"
          + " shows what would be erased.",
      "With --field, --metadata-field or --drop-tag, the events stay and lose only those parts."
    },
    footer = {
      "",
      "Examples:",
      "  varve erase --source customer-7 --reason 'request 2026-114' --yes",
      "  varve erase --filter '{\"anyOf\":[{\"tags\":[\"user:7\"]}]}'",
      "  varve erase --where email=ada@example.com",
      "  varve erase --where payee=person/7 --field /payeeName --drop-tag email",
      "  varve erase status --wait"
    })
public final class EraseCommand extends EventsCommand {

  /** The report of an erasure or preview, of whole events or of fields. */
  private record Result(Json.Writing json, long events, boolean foundNothing, String summary) {
    String text(String nextStep) {
      return foundNothing ? summary : summary + "\n" + nextStep;
    }
  }

  @Mixin private EventSelection events = new EventSelection();

  @Option(
      names = "--position",
      paramLabel = "P[,…]",
      hideParamSyntax = true,
      split = ",",
      description = "The events at these positions. May be repeated.")
  private List<Long> positions = new ArrayList<>();

  @Option(
      names = "--field",
      paramLabel = "POINTER",
      description =
          "Set this JSON pointer of the data to null, and keep the events. * stands for every"
              + " element. May be repeated.")
  private List<String> dataFields = new ArrayList<>();

  @Option(
      names = "--metadata-field",
      paramLabel = "POINTER",
      description = "Like --field, in the metadata.")
  private List<String> metadataFields = new ArrayList<>();

  @Option(
      names = "--drop-tag",
      paramLabel = "NAME",
      description = "Remove the tags NAME:VALUE, and keep the events. May be repeated.")
  private List<String> tagNames = new ArrayList<>();

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description =
          "Reason for the erasure. It stays in the log, so it must not contain personal data.")
  private String reason = "";

  @Mixin private final Confirmation confirmation = new Confirmation();

  public EraseCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    events.check();
    confirmation.check();
    if (events.toErase().isPresent() == !positions.isEmpty()) {
      throw new UsageException(
          "name the events either with --position, or with --source, --prefix, --filter or --where");
    }
    if (!positions.isEmpty() && events.filter().isPresent()) {
      throw new UsageException("--position and --except-type exclude each other");
    }
    if (positions.stream().anyMatch(position -> position < 1)) {
      throw new UsageException(
          "--position: the first position is 1: " + Collections.min(positions));
    }
    requirePointers("--field", dataFields);
    requirePointers("--metadata-field", metadataFields);
    if (confirmation.isGiven() && reason.isBlank()) {
      throw new UsageException("--reason is missing: the log records why the events were erased");
    }
  }

  private static void requirePointers(String flag, List<String> pointers) {
    for (String pointer : pointers) {
      if (!pointer.startsWith("/")) {
        throw new UsageException(flag + " must be a JSON pointer, such as /name: " + pointer);
      }
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    OptionalLong previewed = confirmation.previewedPosition();
    if (previewed.isPresent()) {
      erasePreviewed(client, previewed.getAsLong(), output);
    } else if (confirmation.isGiven()) {
      erase(client.erasures(), output);
    } else {
      preview(client, output);
    }
    return ExitCode.DONE;
  }

  private void preview(VarveClient client, Output output) {
    Head head = client.head();
    Confirmation.Plan plan = plan(head.logIdentity(), head.position());
    Result result = execute(client.erasures().upToPosition(plan.position()), true);
    output.result(
        out -> {
          result.json().to(out);
          out.writeStringProperty("confirm", plan.code());
        },
        result.text(plan.hint() + (reason.isBlank() ? " and --reason." : "")));
  }

  private void erasePreviewed(VarveClient client, long position, Output output) {
    Head head = client.head();
    confirmation.verify(
        () -> plan(head.logIdentity(), position), "the selection, the fields or the log differ");
    erase(client.erasures().upToPosition(position), output);
    output.flush();
    remarkOnNewerEvents(client.erasures(), output);
  }

  private void erase(Erasures erasures, Output output) {
    Result result = execute(erasures, false);
    output.result(
        result.json(),
        result.text(
            "Reads no longer return them. 'varve erase status --wait' purges them from disk now."));
  }

  private void remarkOnNewerEvents(Erasures erasures, Output output) {
    try {
      long newer = execute(erasures, true).events();
      if (newer > 0) {
        output.remark(
            "NOT erased: "
                + Counts.of(newer, "matching event")
                + " appended after the preview. Run the command without --confirm for a new"
                + " preview.");
      }
    } catch (VarveException e) {
      output.remark(
          "Events appended after the preview were not erased, and cannot be counted: "
              + e.getMessage());
    }
  }

  private Confirmation.Plan plan(UUID logIdentity, long position) {
    return new Confirmation.Plan(position, List.of(logIdentity, selection(), fields()));
  }

  private Erasures.Selection selection() {
    return events.toErase().orElseGet(() -> new Erasures.Selection.Positions(positions));
  }

  private Optional<ErasedFields> fields() {
    return dataFields.isEmpty() && metadataFields.isEmpty() && tagNames.isEmpty()
        ? Optional.empty()
        : Optional.of(new ErasedFields(dataFields, metadataFields, tagNames));
  }

  private Result execute(Erasures erasures, boolean dryRun) {
    Erasures.Selection selection = selection();
    return fields()
        .map(fields ->
            result(
                dryRun
                    ? erasures.previewFields(selection, fields)
                    : erasures.eraseFields(selection, fields, reason),
                dryRun))
        .orElseGet(() ->
            result(
                dryRun ? erasures.preview(selection) : erasures.erase(selection, reason), dryRun));
  }

  private static Result result(Erasures.Report report, boolean dryRun) {
    Json.Writing json = out -> ErasureJson.writeFields(out, report, dryRun);
    if (foundNothing(report)) {
      return new Result(json, 0, true, "there is no such event, or all are gone already");
    }
    String summary = (dryRun ? "would erase " : "erased ") + affected(report) + remarks(report);
    return new Result(json, report.events(), false, summary);
  }

  private static Result result(Erasures.FieldReport report, boolean dryRun) {
    Json.Writing json = out -> ErasureJson.writeFields(out, report, dryRun);
    if (foundNothing(report.summary()) && report.timerRecords() == 0) {
      return new Result(
          json, 0, true, "no selected event has these fields or tags, or all are erased already");
    }
    String summary =
        (dryRun ? "would erase" : "erased")
            + " fields in "
            + affected(report.summary())
            + matches("field", report.dataMatches())
            + matches("metadata field", report.metadataMatches())
            + matches("tag", report.tagMatches())
            + (report.timerRecords() > 0
                ? "\nRecords of finished timers, which are erased whole: "
                    + report.timerRecords()
                    + "."
                : "")
            + (report.summary().expired() != Erasures.Expired.NONE && report.events() > 0
                ? "\nA changed source loses its snapshot, and is folded again without its expired events."
                : "")
            + remarks(report.summary());
    return new Result(json, report.events() + report.timerRecords(), false, summary);
  }

  private static boolean foundNothing(Erasures.Report report) {
    return report.events() == 0
        && report.expired() == Erasures.Expired.NONE
        && report.unindexable() == 0;
  }

  private static String affected(Erasures.Report report) {
    return Counts.of(report.events(), "event")
        + " of "
        + Counts.of(report.sources(), "source")
        + (report.sources() > 0 ? ": " : "")
        + report.examples().stream().map(Printable::line).collect(Collectors.joining(", "))
        + (report.sources() > report.examples().size() ? ", …" : "");
  }

  private static String matches(String kind, Map<String, Long> counts) {
    StringBuilder text = new StringBuilder();
    counts.forEach((name, events) ->
        text.append("\n  " + kind + " " + Printable.line(name) + ": ")
            .append(Counts.of(events, "event")));
    return text.toString();
  }

  private static String remarks(Erasures.Report report) {
    StringBuilder text = new StringBuilder();
    if (report.unprovable() > 0) {
      text.append("\nFrom before format level 4: ")
          .append(report.unprovable())
          .append(". The chain hash proves nothing across them afterwards.");
    }
    if (report.unindexable() > 0) {
      text.append("\nNOT covered: events and timers that could not be indexed, up to ")
          .append(report.unindexable())
          .append(
              ". They may hold the value too; 'varve index list --json' has the newest positions.");
    }
    if (!report.blockedGroups().isEmpty()) {
      text.append("\nThe notice waits behind a parked event in these groups: ")
          .append(String.join(", ", report.blockedGroups()))
          .append(". Their consumers keep their copies until it is resumed or skipped.");
    }
    if (!report.relatedLogs().isEmpty()) {
      text.append(
              "\nThese logs share history with this one through an exact copy, and keep their events until you erase there too: ")
          .append(String.join(", ", report.relatedLogs()))
          .append('.');
    }
    return text.append(aboutExpired(report.expired())).toString();
  }

  private static String aboutExpired(Erasures.Expired expired) {
    return switch (expired) {
      case NONE -> "";
      case COVERED ->
          "\nThe erasure also covers expired events. Handlers that delete by position keep their"
              + " copies of those.";
      case UNIDENTIFIED ->
          "\nExpired events may match too. They are purged from the members, but older backups,"
              + " projections and snapshots may still hold them; a restore names this erasure as one to repeat.";
      case NOT_COVERED ->
          "\nExpired events may match too, and are NOT fully covered before format level 5: run"
              + " 'varve cluster activate', then erase again.";
    };
  }
}
