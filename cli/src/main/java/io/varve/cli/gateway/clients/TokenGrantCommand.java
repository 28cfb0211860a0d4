package io.varve.cli.gateway.clients;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.VarveClient;
import io.varve.gateway.identity.ClientRecord;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve token grant}: sets a client's grants. */
@Command(
    name = "grant",
    sortOptions = false,
    description = "Set a registered client's grants on every gateway.",
    footer = {
      "",
      "The new grants replace all previous ones: with --read alone, the client can no"
          + " longer append.",
      "With --name alone, the grants are unchanged.",
      "The grants of a user's device come from the login's claims, and cannot be set.",
      "",
      "Examples:",
      "  varve token grant --client NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs --read canvas/",
      "  varve token grant --client NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs --append 'my/{client}/'",
      "  varve token grant --client NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs --name till-3"
    })
public final class TokenGrantCommand extends ClientCommand {

  @Option(names = "--client", required = true, paramLabel = "ID", description = "The client's id.")
  private String clientId = "";

  @Option(
      names = "--read",
      paramLabel = "PREFIX",
      description =
          "Allow reading sources with this prefix; '*' = all, {client} = the client's id."
              + " May be repeated.")
  private List<String> read = new ArrayList<>();

  @Option(
      names = "--append",
      paramLabel = "PREFIX",
      description = "Allow appending to sources with this prefix. May be repeated.")
  private List<String> append = new ArrayList<>();

  @Option(names = "--append-type", paramLabel = "TYPE", description = ClientRecords.TYPE_FLAG)
  private List<String> types = new ArrayList<>();

  @Option(names = "--append-tag", paramLabel = "NAME", description = ClientRecords.TAG_FLAG)
  private List<String> tags = new ArrayList<>();

  @Option(names = "--log", paramLabel = "LOG", description = ClientRecords.LOG_FLAG)
  private List<String> logs = new ArrayList<>();

  @Option(names = "--name", paramLabel = "NAME", description = "The client's display name.")
  private @Nullable String name;

  private Optional<Grants> grants = Optional.empty();

  public TokenGrantCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    ClientRecords.requireClientId(clientId);
    grants = ClientRecords.grants(read, append, types, tags, logs);
    if (name != null) {
      ClientRecords.requireName(name);
    } else if (grants.isEmpty()) {
      throw new UsageException("name at least one of --read, --append, --name");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ClientRecords records = new ClientRecords(client);
    ClientRecords.Found found = records.find(clientId);
    ClientRecord next =
        ClientRecords.changed(
            "--client", () -> ClientRecords.with(found.required(clientId), grants, name));
    records.change(IdentityRecords.GRANTS_CHANGED, found, next);
    ClientRecords.print(output, "granted", next);
    return ExitCode.DONE;
  }
}
