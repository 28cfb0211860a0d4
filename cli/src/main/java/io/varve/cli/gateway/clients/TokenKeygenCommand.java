package io.varve.cli.gateway.clients;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.gateway.identity.IdentityFormatException;
import io.varve.gateway.identity.SigningKeys;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve token keygen}: makes the keys that gateways sign tokens with. */
@Command(
    name = "keygen",
    sortOptions = false,
    description = "Create the key file that gateways sign tokens with, or add a key to it.",
    footer = {
      "",
      "Every gateway of a cluster needs the same file. Its first key signs, all of them verify.",
      "",
      "Examples:",
      "  varve token keygen --out signing-keys.json",
      "  varve token keygen --out signing-keys.json --add"
    })
public final class TokenKeygenCommand implements Callable<Integer> {

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FILE",
      description = "Output file, readable by its owner only. An existing file is not overwritten.")
  private Path out = Path.of("");

  @Option(
      names = "--add",
      description =
          "Append a key to an existing file. The new key verifies tokens but does not sign.")
  private boolean add;

  private final GlobalOptions globals;
  private final Console console;

  public TokenKeygenCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    String id;
    int keys;
    try {
      id = add ? SigningKeys.add(out) : SigningKeys.create(out);
      keys = SigningKeys.open(out, false).ids().size();
    } catch (IdentityFormatException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--out");
    }
    Output output = new Output(console, globals.json());
    output.result(
        fields -> {
          fields.writeStringProperty("outcome", add ? "added" : "made");
          fields.writeStringProperty("file", out.toString());
          fields.writeStringProperty("kid", id);
          fields.writeNumberProperty("keys", keys);
        },
        (add ? "added key " + id + " to " : "made key " + id + " in ")
            + out
            + (add ? ", which has " + keys + " keys" : ""));
    output.flush();
    return ExitCode.DONE.code();
  }
}
