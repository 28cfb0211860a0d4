package io.varve.cli.access;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.TextTable;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.text.Printable;
import io.varve.node.security.AccessToken;
import io.varve.node.security.Grant;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve access list}: the tokens of services, without their secrets. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List the access tokens in the log.",
    footer = {"", "Examples:", "  varve access list"})
public final class AccessListCommand extends ClientCommand {
  public AccessListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    List<AccessToken> tokens = new AccessRecords(client).all();
    if (output.json()) {
      tokens.forEach(token -> output.line(Json.object(out -> AccessRecords.write(out, token))));
      return ExitCode.DONE;
    }
    TextTable table = new TextTable("NAME", "STATUS", "RIGHTS", "EXPIRES", "SOURCES", "LOGS");
    for (AccessToken token : tokens) {
      List<String> prefixes = token.grant().prefixes();
      List<String> logs = token.grant().visibleLogs();
      table.row(
          token.grant().name(),
          AccessRecords.status(token),
          String.join(",", AccessRecords.rights(token)),
          token.expires().map(Instant::toString).orElse("never"),
          prefixes.isEmpty() ? "all" : Printable.line(String.join(", ", prefixes)),
          logs.equals(Grant.EVERY_LOG) ? "all" : String.join(", ", logs));
    }
    output.line(table.toString().stripTrailing());
    return ExitCode.DONE;
  }
}
