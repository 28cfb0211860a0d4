package io.varve.cli.access;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.VarveClient;
import io.varve.config.DurationText;
import io.varve.node.security.AccessToken;
import io.varve.node.security.Grant;
import io.varve.node.security.Right;
import io.varve.sources.SourcePrefixes;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve access create}: a token for a service. */
@Command(
    name = "create",
    sortOptions = false,
    description = "Create an access token and print it. Only its hash is stored.",
    footer = {
      "",
      "Examples:",
      "  varve access create billing --rights read,append --prefix invoices/ --expires 90d",
      "  varve access create acme --rights read,append --log tenant-acme"
    })
public final class AccessCreateCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "Token name, shown in lists, errors and metrics.")
  private String name = "";

  @Option(
      names = "--rights",
      required = true,
      split = ",",
      paramLabel = "RIGHT",
      description =
          "Rights to grant: read, append, gateway, backup, create-logs, drop-logs, erase,"
              + " rules, consume, groups, schemas, share, indexes, administer.")
  private List<String> rights = new ArrayList<>();

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description =
          "Restrict the token to sources with this prefix, which ends in a separator. May be repeated. Default: all sources.")
  private List<String> prefixes = new ArrayList<>();

  @Option(
      names = "--log",
      paramLabel = "LOG",
      description =
          "Log that the token may use; a name that ends in . - or _ is a prefix. May be"
              + " repeated. Default: the default log.")
  private List<String> logs = new ArrayList<>();

  @Option(
      names = "--expires",
      paramLabel = "WHEN",
      description =
          "Expiry: a duration such as 12h or 90d, or a time such as 2027-06-30T00:00:00Z."
              + " Default: never.")
  private @Nullable String expires;

  public AccessCreateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    for (String prefix : prefixes) {
      Optional<String> why = SourcePrefixes.whyOpenEnded(prefix);
      if (why.isPresent()) {
        throw new UsageException("--prefix: " + why.get());
      }
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    String secret = AccessToken.newSecret();
    AccessToken token = token(secret);
    AccessRecords records = new AccessRecords(client);
    if (records
        .named(name)
        .filter(old -> !old.revoked() && !old.hasExpired(Instant.now()))
        .isPresent()) {
      throw CommandException.refused(
          "a token named '" + name + "' already exists: choose another name, or revoke it first");
    }
    records.put(token);
    output.result(
        out -> {
          out.writeStringProperty("outcome", "created");
          AccessRecords.write(out, token);
          out.writeStringProperty("token", secret);
        },
        secret);
    return ExitCode.DONE;
  }

  private AccessToken token(String secret) {
    try {
      Grant grant =
          new Grant(
              name, rights.stream().map(Right::of).collect(Collectors.toSet()), prefixes, logs);
      return new AccessToken(
          grant,
          AccessToken.hashOf(secret),
          Optional.ofNullable(expires).map(AccessCreateCommand::end),
          false);
    } catch (IllegalArgumentException e) {
      throw new UsageException(e.getMessage());
    }
  }

  private static Instant end(String text) {
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    Instant end;
    try {
      end =
          DurationText.parse(text).isPresent()
              ? now.plus(DurationFlags.parseWholeSeconds("--expires", text))
              : Instant.parse(text);
    } catch (DateTimeParseException e) {
      throw new UsageException(
          "--expires must be a time such as 2027-06-30T00:00:00Z or "
              + DurationText.SYNTAX
              + ": "
              + text);
    }
    if (!end.isAfter(now)) {
      throw new UsageException("--expires must be in the future: " + text);
    }
    return end;
  }
}
