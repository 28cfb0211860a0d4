package io.varve.cli.access;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import io.varve.node.security.AccessToken;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve access revoke}: revokes a service's token. */
@Command(
    name = "revoke",
    sortOptions = false,
    description = "Revoke an access token and close its streams, on every node within a second.",
    footer = {"", "Examples:", "  varve access revoke billing"})
public final class AccessRevokeCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "Token name, as shown by 'varve access list'.")
  private String name = "";

  public AccessRevokeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    AccessRecords records = new AccessRecords(client);
    // Do not echo the name: the user may have passed the secret by mistake.
    AccessToken token =
        records
            .named(name)
            .orElseThrow(
                () -> CommandException.refused("no token has this name: see 'varve access list'"));
    if (!token.revoked()) {
      records.put(token.revoke());
    }
    output.result(
        out -> {
          out.writeStringProperty("outcome", "revoked");
          AccessRecords.write(out, token.revoke());
        },
        "revoked token " + name);
    return ExitCode.DONE;
  }
}
