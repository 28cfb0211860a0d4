package io.varve.cli;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Lifetime;
import io.varve.cli.command.UsageException;
import io.varve.cli.command.Version;
import io.varve.cli.logging.LogFormat;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.client.internal.json.ResultJson;
import io.varve.client.internal.text.Printable;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The {@code varve} program. */
@Command(
    name = "varve",
    description = "Varve, a clustered event store: one ordered, replicated log.",
    synopsisSubcommandLabel = "COMMAND",
    versionProvider = Version.class,
    sortOptions = false,
    footer = {
      "",
      "--log NAME may also come before the commands that take it.",
      "Run 'varve prepare' once after unpacking to speed up every later start.",
      "",
      "Exit codes: 0 done, 1 refused or invalid, 2 usage, 3 conflict,",
      "4 unavailable or deadline, 5 outcome unknown."
    })
public final class Varve implements Callable<Integer> {

  @Mixin private final GlobalOptions globals = new GlobalOptions();

  @Option(names = "--version", versionHelp = true, description = "Print the version and exit.")
  @SuppressWarnings("unused") // picocli itself acts on it.
  private boolean version;

  @Spec private CommandSpec spec = CommandSpec.create();

  private Varve() {}

  /** Runs a command and exits with its code. */
  public static void main(String[] args) {
    setUpProcess(args);
    Lifetime.OfProcess lifetime = new Lifetime.OfProcess();
    int code = run(Console.system(lifetime), args);
    lifetime.exit(code);
  }

  static void setUpProcess(String... args) {
    // No option uses these types, and picocli would load them for every command.
    System.setProperty("picocli.converters.excludes", "java.sql.*,java.time.*");
    // JDK logging opens every jar at start-up; help needs neither logging nor DNS.
    if (Stream.of(args).takeWhile(argument -> !argument.equals("--")).noneMatch("--help"::equals)) {
      DnsCacheTtl.shorten();
      SLF4JBridgeHandler.removeHandlersForRootLogger();
      SLF4JBridgeHandler.install();
    }
  }

  /** Runs a command and returns its exit code. */
  static int run(Console console, String... args) {
    try {
      // Must come first: the first log line fixes the format.
      LogFormat.parse(console.environment().getOrDefault(LogFormat.VARIABLE, "")).choose();
    } catch (IllegalArgumentException e) {
      console.err().println("varve: " + e.getMessage());
      return ExitCode.USAGE.code();
    }
    Varve varve = new Varve();
    CommandLine line = varve.commandLine(console, args);
    int code;
    try {
      code = line.execute(LeadingLogFlag.moveToSubcommand(line, List.of(args)));
    } catch (ParameterException e) {
      code = varve.usage(console, e);
    }
    Optional<String> unwritten = console.out().failure();
    if (unwritten.isPresent() && code == ExitCode.DONE.code() && !console.out().readerHasLeft()) {
      // Not REFUSED: the command may have taken effect.
      console
          .err()
          .println(
              "varve: the command has run, but its output cannot be written: " + unwritten.get());
      code = ExitCode.UNKNOWN.code();
    }
    console.err().flush();
    return code;
  }

  @Override
  public Integer call() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }

  private CommandLine commandLine(Console console, String... args) {
    CommandLine line = new CommandLine(this);
    Subcommands.addTo(line, List.of(args), globals, console);
    line.setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8));
    line.setErr(new PrintWriter(console.err(), true, StandardCharsets.UTF_8));
    line.setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF));
    line.setUsageHelpWidth(100);
    // "@FILE" is a payload here, not a file of arguments.
    line.setExpandAtFiles(false);
    line.registerConverter(UUID.class, Varve::identity);
    line.setAllowSubcommandsAsOptionParameters(true);
    line.setAbbreviatedOptionsAllowed(false);
    line.setExecutionStrategy(parsed -> {
      requireText(parsed);
      return new CommandLine.RunLast().execute(parsed);
    });
    line.setParameterExceptionHandler((error, wrong) -> usage(console, error));
    line.setExecutionExceptionHandler((error, command, result) -> failed(console, command, error));
    return line;
  }

  /** Rejects U+FFFD, the JVM's substitute for undecodable bytes, to avoid storing corrupt text. */
  private static void requireText(ParseResult parsed) {
    for (String argument : parsed.originalArgs()) {
      if (argument.indexOf('\uFFFD') >= 0) {
        throw new ParameterException(
            parsed.commandSpec().commandLine(),
            "'"
                + argument
                + "' is not valid in this locale's encoding, "
                + System.getProperty("sun.jnu.encoding")
                + ": set LC_ALL to a locale with the encoding that your terminal uses");
      }
    }
  }

  private int usage(Console console, ParameterException error) {
    String command = error.getCommandLine().getCommandSpec().qualifiedName();
    return report(
        console,
        ExitCode.USAGE,
        "USAGE",
        error.getMessage() + NearestName.suggestion(error) + "\nTry '" + command + " --help'.",
        "");
  }

  private int failed(Console console, CommandLine command, Exception error) {
    Throwable cause = error;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof CommandException refused) {
      return report(console, refused.exit(), refused.code(), refused.getMessage(), refused.field());
    }
    if (cause instanceof VarveException answered) {
      String code = answered.code().name();
      return report(
          console,
          ExitCode.of(answered),
          code,
          answered.getMessage() + originOfTarget(console, answered),
          answered.field());
    }
    if (cause instanceof UsageException || cause instanceof JsonSyntaxException) {
      return usage(console, new ParameterException(command, cause.getMessage()));
    }
    // A bug: print the stack trace for the report.
    cause.printStackTrace(console.err());
    return report(console, ExitCode.REFUSED, "INTERNAL", cause.toString(), "");
  }

  private String originOfTarget(Console console, VarveException error) {
    return error instanceof UnavailableException
        ? globals.originOfTarget(console.environment()).map(origin -> "\n" + origin).orElse("")
        : "";
  }

  /** Prints an error to standard error, and in JSON mode also to standard output. */
  private int report(Console console, ExitCode exit, String code, String message, String field) {
    boolean named = field.isEmpty() || message.contains(field);
    String text = Printable.lines(message + (named ? "" : " [" + field + "]"));
    // Continuation lines are indented, except in usage errors.
    console.err().println("varve: " + (exit == ExitCode.USAGE ? text : text.replace("\n", "\n  ")));
    if (globals.json()) {
      console.out().println(Printable.line(ResultJson.error(code, message, field)));
    }
    return exit.code();
  }

  private static UUID identity(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      throw new CommandLine.TypeConversionException("'" + text + "' is not an identity (a UUID)");
    }
  }
}
