package io.varve.cli.gateway.clients;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Event;
import io.varve.client.LatestOptions;
import io.varve.client.Paged;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Printable;
import io.varve.gateway.identity.ClientRecord;
import io.varve.gateway.identity.IdentityFormatException;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.sources.SystemSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve token list}: the clients that gateways know. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List gateway clients and their grants.",
    footer = {"", "Example:", "  varve token list --json"})
public final class TokenListCommand extends ClientCommand {

  @Option(names = "--user", paramLabel = "ID", description = "Only the clients of this user.")
  private @Nullable String user;

  public TokenListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    LatestOptions options =
        LatestOptions.builder(SystemSource.IDENTITY.source())
            .keyPrefix(IdentityRecords.CLIENT_PREFIX)
            .build();
    long clients = 0;
    ExitCode exit = ExitCode.DONE;
    try (Paged<Event> events = client.readLatest(options)) {
      for (Event event : events) {
        try {
          ClientRecord record = IdentityRecords.client(event);
          if (user == null || record.user().equals(Optional.of(user))) {
            print(record, output);
            clients++;
          }
        } catch (IdentityFormatException e) {
          output.remark("varve: " + e.getMessage());
          exit = ExitCode.REFUSED;
        }
        if (output.abandoned()) {
          return exit;
        }
      }
    }
    if (!output.json()) {
      output.line(clients + (clients == 1 ? " client" : " clients"));
    }
    return exit;
  }

  private static void print(ClientRecord record, Output output) {
    output.result(
        out -> IdentityRecords.write(out, record),
        record.clientId()
            + "  "
            + (record.revoked() ? "revoked" : ClientRecords.text(record.grants()))
            + record.user().map(id -> "  user " + Printable.line(id)).orElse("")
            + (record.name().isEmpty() ? "" : "  " + Printable.line(record.name())));
  }
}
