package io.varve.cli.indexes;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Counts;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.IndexJson;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve index create}: creates a field index, and optionally waits for its build. */
@Command(
    name = "create",
    sortOptions = false,
    description =
        "Create an index unless it exists. It builds in the background, and covers all events.",
    footer = {
      "",
      "Examples:",
      "  varve index create coupon --data /coupon --type OrderPlaced --wait",
      "  varve index create email --data /from --data /to --ignore-case",
      "  varve read --where coupon=SPRING"
    })
public final class IndexCreateCommand extends EventsCommand {
  private static final long POLL_MILLIS = 200;

  @Parameters(paramLabel = "NAME", description = "Name of the index.")
  private String name = "";

  @Option(
      names = "--data",
      paramLabel = "POINTER",
      description = "JSON pointer into the payload, such as /customer/id. May be repeated.")
  private List<String> data = new ArrayList<>();

  @Option(
      names = "--metadata",
      paramLabel = "POINTER",
      description = "JSON pointer into the metadata. May be repeated.")
  private List<String> metadata = new ArrayList<>();

  @Option(names = "--id", description = "Index the event's id.")
  private boolean id;

  @Option(
      names = "--type",
      paramLabel = "T",
      description = "Only events of this type. May be repeated. Default: all types.")
  private List<String> types = new ArrayList<>();

  @Option(names = "--ignore-case", description = "Let A-Z match a-z.")
  private boolean ignoreCase;

  @Option(
      names = "--wait",
      description = "Show progress until the index is ready. Interrupting does not stop the build.")
  private boolean wait;

  public IndexCreateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (fields().isEmpty()) {
      throw new UsageException("name what to index with --data, --metadata or --id");
    }
  }

  private List<Index.Field> fields() {
    List<Index.Field> fields = new ArrayList<>();
    data.forEach(pointer -> fields.add(new Index.Field(Index.Place.DATA, pointer, types)));
    metadata.forEach(pointer -> fields.add(new Index.Field(Index.Place.METADATA, pointer, types)));
    if (id) {
      fields.add(new Index.Field(Index.Place.EVENT_ID, "", types));
    }
    return fields;
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    IndexStatus created = client.indexes().create(new Index(name, fields(), ignoreCase));
    IndexStatus status = wait ? awaitReady(client, created, output) : created;
    String summary =
        "the index "
            + name
            + " is "
            + IndexText.state(status)
            + ": a value in "
            + Counts.of(status.indexedEvents(), "event");
    output.result(
        out -> IndexJson.writeFields(out, status),
        status.state() == IndexStatus.State.READY
            ? summary
            : summary + " so far. Follow it with --wait or 'varve index list'.");
    output.flush();
    IndexText.warnings(status).forEach(output::remark);
    return ExitCode.DONE;
  }

  private IndexStatus awaitReady(VarveClient client, IndexStatus created, Output output)
      throws InterruptedException {
    ProgressBar bar = new ProgressBar(output, "positions").alsoInLogs();
    IndexStatus status = created;
    try {
      while (status.state() != IndexStatus.State.READY) {
        bar.show(
            created.remainingPositions() - status.remainingPositions(), IndexText.progress(status));
        Thread.sleep(POLL_MILLIS);
        status =
            client.indexes().list().stream()
                .filter(one -> one.state() != IndexStatus.State.DROPPING)
                .filter(one -> one.definition().equals(created.definition()))
                .findAny()
                .orElseThrow(() ->
                    CommandException.refused(
                        "the index " + name + " was dropped while it was building"));
      }
      return status;
    } finally {
      bar.clear();
    }
  }
}
