package io.varve.cli.schemas;

import io.varve.cli.command.Console;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.UsageException;
import io.varve.client.EventSchema;
import io.varve.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that name a schema's type, generation and file. */
final class SchemaFile {

  /** Bounds memory, but exceeds the node's limit so that the node's error reports that limit. */
  private static final int MAX_BYTES = 1 << 20;

  @Option(names = "--type", paramLabel = "T", description = "The event type.")
  private @Nullable String type;

  @Option(
      names = "--generation",
      paramLabel = "N",
      description = "The eventGeneration in the events' metadata. Default: 1.")
  private @Nullable Integer generation;

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "A JSON Schema; - reads standard input.")
  private @Nullable String file;

  boolean isGiven() {
    return type != null || generation != null || file != null;
  }

  /** Reads the file; once only, since it may be standard input. */
  EventSchema read(Console console) {
    if (type == null || file == null) {
      throw new UsageException("a schema needs --type and a FILE");
    }
    if (generation != null && generation < 1) {
      throw new UsageException("--generation must be 1 or more: " + generation);
    }
    FileProblems problems = new FileProblems(file, "");
    try (InputStream in = file.equals("-") ? console.in() : Files.newInputStream(Path.of(file))) {
      String text =
          SavedText.read(in, MAX_BYTES)
              .orElseThrow(
                  () -> problems.invalid(file + " exceeds the schema size limit of 64 KiB"));
      return new EventSchema(type, generation == null ? 1 : generation, text);
    } catch (IOException e) {
      throw problems.unreadable(e);
    }
  }
}
