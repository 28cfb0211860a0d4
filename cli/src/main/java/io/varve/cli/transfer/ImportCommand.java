package io.varve.cli.transfer;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.transfer.formats.ColumnMapping;
import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.EventFile;
import io.varve.cli.transfer.formats.Format;
import io.varve.client.EventStream;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import io.varve.config.ConfigException;
import io.varve.node.NodeConfig;
import io.varve.node.memory.ProcessMemory;
import io.varve.statemachine.validation.AppendLimits;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve import}: the events of a file, each committed once. */
@Command(
    name = "import",
    sortOptions = false,
    description = {
      "Import a file's events in order, each exactly once: JSON Lines, JSON, CSV or"
          + " TSV, optionally gzipped."
    },
    footer = {
      "",
      "JSON events have the format of 'varve export' and 'varve read --json'; position,"
          + " version and recorded are ignored. A table has a header row and one event per"
          + " row.",
      "CloudEvents, KurrentDB's events and the output of kcat -J are recognised.",
      "The log tracks each import's progress: repeating an import creates no"
          + " duplicates, and an interrupted import resumes where it stopped.",
      "",
      "Examples:",
      "  varve import events.jsonl",
      "  varve import orders.csv --source 'order/{id}' --type OrderPlaced --numbers amount"
          + " --dry-run",
      "  psql -c '…' --csv | varve import --as 2026-11-orders",
      "  varve import events.jsonl --as 2026-11-again      # a new name imports it again"
    })
public final class ImportCommand extends EventsCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE|-",
      description = "The file; - or none = standard input.")
  private String file = "-";

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description =
          "Import name for deduplication: under one name, each line, value or row is imported"
              + " once. Default: the SHA-256 of the content. Required for standard input.")
  private @Nullable String name;

  @Option(
      names = "--void-invalid",
      description =
          "Skip entries that can never be accepted (malformed, or over a limit) instead of"
              + " stopping. A skipped entry still uses up its sequence number.")
  private boolean voidInvalid;

  @Option(
      names = "--dry-run",
      description =
          "Read the whole file, print its column mapping and first events, and append nothing.")
  private boolean dryRun;

  @Option(
      names = "--limits-of",
      paramLabel = "FILE",
      description =
          "With --dry-run: check against the limits in this node configuration instead of"
              + " the defaults.")
  private @Nullable Path limitsOf;

  @Option(
      names = "--format",
      paramLabel = "jsonl|json|csv|tsv|text",
      description =
          "File format; text is what PostgreSQL's COPY and MySQL write. Default: auto-detect.")
  private @Nullable String format;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      defaultValue = "UTF-8",
      description =
          "The encoding of a file without a byte-order mark, such as windows-1252. Default:"
              + " ${DEFAULT-VALUE}.")
  private String encoding = "UTF-8";

  @Option(
      names = "--recorded-as-occurred",
      description = "Use an export's recorded time as the occurred time of events that have none.")
  private boolean recordedAsOccurred;

  @Option(
      names = "--keep-recorded",
      description =
          "Keep an export's recorded times. The log must contain no newer event, so import"
              + " whole exports into an empty cluster.")
  private boolean keepRecorded;

  @Mixin private ColumnFlags columnFlags = new ColumnFlags();

  private final Console console;

  public ImportCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.console = console;
  }

  @Override
  protected void check() {
    if (name != null && name.isEmpty()) {
      throw new UsageException("--as must not be empty");
    }
    if (name == null && file.equals("-") && !dryRun) {
      throw new UsageException("standard input needs an import name: pass --as NAME");
    }
    if (keepRecorded && recordedAsOccurred) {
      throw new UsageException("--keep-recorded and --recorded-as-occurred exclude each other");
    }
    if (limitsOf != null && !dryRun) {
      throw new UsageException("--limits-of needs --dry-run: a real import uses the nodes' limits");
    }
    var _ = eventFile();
  }

  private EventFile eventFile() {
    Optional<Format> named = Optional.empty();
    if (format != null) {
      named = Format.named(format);
      if (named.isEmpty()) {
        throw new UsageException("--format must be jsonl, json, csv, tsv or text: " + format);
      }
    }
    try {
      return new EventFile(
          named,
          Charset.forName(encoding),
          columnFlags.layout(),
          columnFlags.columns(),
          recordedAsOccurred);
    } catch (IllegalArgumentException e) {
      throw new UsageException(
          "--encoding must be an encoding such as UTF-8 or windows-1252: " + encoding);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (file.equals("-")) {
      return run(client, output, console.in(), () -> Double.NaN);
    }
    Path path = Path.of(file);
    if (!Files.exists(path)) {
      throw CommandException.invalid("there is no file " + file, "");
    }
    if (name == null && !dryRun && !Files.isRegularFile(path)) {
      throw new UsageException(file + " is not a regular file, so it needs --as NAME");
    }
    try (FileChannel channel = FileChannel.open(path)) {
      DoubleSupplier done = Files.isRegularFile(path) ? () -> part(channel) : () -> Double.NaN;
      return run(client, output, Channels.newInputStream(channel), done);
    } catch (IOException e) {
      throw problems().unreadable(e);
    }
  }

  /** How much of a file has been read, 0 to 1. */
  private static double part(FileChannel channel) {
    try {
      return (double) channel.position() / channel.size();
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  private ExitCode run(VarveClient client, Output output, InputStream in, DoubleSupplier done) {
    String buffer = dryRun ? "" : buffer();
    ForeignStreams streams =
        new ForeignStreams(event -> !dryRun && isFromAnotherImport(client, event, buffer));
    Set<String> printed = new HashSet<>();
    Set<String> warnings = new LinkedHashSet<>();
    Entries entries;
    try {
      boolean rereadable = !file.equals("-") && Files.isRegularFile(Path.of(file));
      if (rereadable) {
        try (InputStream ahead = Files.newInputStream(Path.of(file))) {
          streams.scan(eventFile().open(ahead, file, mapping -> {}));
        }
      }
      entries =
          streams.filter(
              eventFile()
                  .open(
                      in,
                      file,
                      mapping -> {
                        warnings.addAll(mapping.warnings());
                        lines(mapping).filter(printed::add).forEach(output::remark);
                      }));
      if (columnFlags.detectsDecimal() && !dryRun) {
        if (rereadable) {
          try (InputStream ahead = Files.newInputStream(Path.of(file))) {
            UnambiguousEntries.scan(eventFile().open(ahead, file, mapping -> {}));
          }
        } else {
          entries = new UnambiguousEntries(entries);
        }
      }
    } catch (IOException e) {
      throw problems().unreadable(e);
    }
    ImportResult result =
        dryRun
            ? new ImportPreview(
                    output,
                    problems(),
                    new EntryCheck(
                        client.logName(), voidInvalid, keepRecorded, Optional.of(limits())))
                .show(entries)
            : new ImportRun(client, output, problems(), voidInvalid, keepRecorded)
                .recheckingAll(streams.hasDeletions())
                .append(entries, buffer, done);
    warnings.addAll(streams.remarks());
    output.result(
        out -> {
          result.fields().to(out);
          Json.writeTexts(out, "warnings", List.copyOf(warnings));
        },
        result.text());
    streams.remarks().forEach(output::remark);
    return ExitCode.DONE;
  }

  private static boolean isFromAnotherImport(VarveClient client, NewEvent event, String buffer) {
    ReadOptions source = ReadOptions.builder().source(event.source()).tellMissing().build();
    try (EventStream events = client.read(source)) {
      return events.stream()
          .anyMatch(
              stored -> stored.toNewEvent().equals(event) && !stored.bufferId().equals(buffer));
    }
  }

  private Stream<String> lines(ColumnMapping mapping) {
    return Stream.concat(
        dryRun ? mapping.uses().stream() : Stream.empty(),
        mapping.warnings().stream().map(warning -> "Warning: " + warning));
  }

  private AppendLimits limits() {
    if (limitsOf == null) {
      return AppendLimits.defaults();
    }
    try {
      Map<String, String> environment = console.environment();
      return NodeConfig.load(
              limitsOf,
              NodeConfig.overrides().environment(environment),
              ProcessMemory.ofNode(environment))
          .limits();
    } catch (ConfigException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--limits-of");
    }
  }

  private FileProblems problems() {
    return new FileProblems(file.equals("-") ? "standard input" : file, "");
  }

  /**
   * Returns the import's name. The default hashes decompressed content, so gzip does not alter it.
   */
  private String buffer() {
    if (name != null) {
      return name;
    }
    MessageDigest digest = sha256();
    try (InputStream in = EventFile.unpack(Files.newInputStream(Path.of(file)))) {
      in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest());
    } catch (IOException e) {
      throw problems().unreadable(e);
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      // Every Java platform has it.
      throw new IllegalStateException(e);
    }
  }
}
