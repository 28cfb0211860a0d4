package io.varve.cli.gateway.clients;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.VarveClient;
import io.varve.gateway.identity.ClientRecord;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.gateway.identity.Users;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve token readmit}: undoes the revocation of a client or user. */
@Command(
    name = "readmit",
    sortOptions = false,
    description = "Readmit a revoked client or user, with the grants and shares that it had.",
    footer = {
      "",
      "Tokens issued before the revocation stay invalid.",
      "",
      "Examples:",
      "  varve token readmit --client NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs",
      "  varve token readmit --user alice"
    })
public final class TokenReadmitCommand extends ClientCommand {

  @Option(names = "--client", paramLabel = "ID", description = "The client's id.")
  private @Nullable String clientId;

  @Option(
      names = "--user",
      paramLabel = "ID",
      description = "User to readmit on all devices, except those that were revoked individually.")
  private @Nullable String user;

  public TokenReadmitCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if ((clientId == null) == (user == null)) {
      throw new UsageException("give exactly one of --client and --user");
    }
    if (user != null) {
      ClientRecords.requireUser(user);
    }
    if (clientId != null) {
      ClientRecords.requireClientId(clientId);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (clientId != null) {
      readmitClient(new ClientRecords(client), clientId, output);
    } else if (user != null) {
      ClientRecords.print(output, "readmitted", user, new Users(client).readmit(user));
    }
    return ExitCode.DONE;
  }

  private static void readmitClient(ClientRecords records, String clientId, Output output) {
    ClientRecords.Found found = records.find(clientId);
    ClientRecord before = found.required(clientId);
    ClientRecord next = before.readmit();
    if (before.revoked()) {
      records.change(IdentityRecords.CLIENT_REGISTERED, found, next);
    }
    ClientRecords.print(output, "readmitted", next);
  }
}
