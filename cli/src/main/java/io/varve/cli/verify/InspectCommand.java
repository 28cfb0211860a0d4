package io.varve.cli.verify;

import io.varve.cli.command.AuditProgress;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.sources.LogNames;
import io.varve.statemachine.EmptyStoreException;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.snapshot.LiveStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve inspect}: checks what a stopped node has on its disk. */
@Command(
    name = "inspect",
    sortOptions = false,
    description = "Check a stopped node's store: all events, and all indexes against the events.",
    footer = {
      "",
      "Reads everything and changes nothing. Exits with 1 if it finds a problem.",
      "",
      "Examples:",
      "  varve inspect /var/lib/varve",
      "  varve inspect /var/lib/varve --position 4711 --json"
    })
public final class InspectCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "DIR",
      description = "The node's data directory (dataDirectory in its configuration).")
  private Path directory = Path.of("");

  @Option(
      names = "--position",
      paramLabel = "P",
      description =
          "Print the chain hash at this position, to compare nodes that stopped at different heads."
              + " Default: the head.")
  private long position = Long.MAX_VALUE;

  @Option(
      names = "--log",
      paramLabel = "NAME",
      description = "Print the head and chain hash of this log. All logs are checked either way.")
  private String log = LogNames.DEFAULT;

  private final GlobalOptions globals;
  private final Console console;

  public InspectCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    if (position < 1) {
      throw new UsageException("--position must be 1 or more: " + position);
    }
    Output output = new Output(console, globals.json());
    StoreAudit.Report report = audit(output);
    RemovalTotals gone = report.gone();
    output.result(
        fields -> {
          fields.writeStringProperty("outcome", report.clean() ? "sound" : "damaged");
          fields.writeNumberProperty("head", report.head());
          fields.writeNumberProperty("position", report.chainPosition());
          fields.writeStringProperty("chainHash", report.chainHash());
          GoneText.write(fields, gone.erased(), gone.expired(), gone.unbrokenFrom());
          fields.writeNumberProperty("appliedTerm", report.appliedTerm());
          fields.writeNumberProperty("appliedIndex", report.appliedIndex());
          fields.writeNumberProperty("problemCount", report.problemCount());
          fields.writeArrayPropertyStart("problems");
          for (String problem : report.problems()) {
            fields.writeString(problem);
          }
          fields.writeEndArray();
        },
        people(report)
            + GoneText.lines(gone.erased(), gone.expired(), gone.unbrokenFrom())
            + AuditProgress.otherLogs(report, log));
    output.flush();
    return (report.clean() ? ExitCode.DONE : ExitCode.REFUSED).code();
  }

  private StoreAudit.Report audit(Output output) {
    Path stores = directory.resolve("store");
    Path store =
        (Files.isDirectory(stores) ? LiveStore.locate(stores) : Optional.<Path>empty())
            .orElseThrow(() ->
                CommandException.invalid(
                    directory + " is not a node's data directory: it has no store", "DIR"));
    try {
      return AuditProgress.run(store, log, position, output);
    } catch (NoSuchElementException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--log");
    } catch (EmptyStoreException e) {
      throw CommandException.refused(
          "the store is empty: the node was killed before its first flush, and everything it had is in"
              + " its Raft log");
    } catch (StoreException e) {
      throw CommandException.refused(
          "the store cannot be read completely: "
              + e.getMessage()
              + " (if the node is running, stop it first)");
    }
  }

  private static String people(StoreAudit.Report report) {
    String found =
        report.clean()
            ? "sound: "
            : report.problemCount()
                + (report.problemCount() == 1 ? " problem:\n  " : " problems:\n  ")
                + String.join("\n  ", report.problems())
                + "\n";
    return found
        + report.head()
        + " events; the chain hash at position "
        + report.chainPosition()
        + " is "
        + report.chainHash();
  }
}
