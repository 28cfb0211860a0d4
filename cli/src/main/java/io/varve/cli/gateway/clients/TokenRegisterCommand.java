package io.varve.cli.gateway.clients;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import io.varve.gateway.identity.ClientKey;
import io.varve.gateway.identity.ClientRecord;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityFormatException;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.text.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve token register}: registers a client's key. */
@Command(
    name = "register",
    sortOptions = false,
    description = "Register a client's public key.",
    footer = {
      "",
      "A client's id is its public key's thumbprint. A revoked client is refused.",
      "Omitted settings are unchanged: --name, and the grants (--read and --append, as"
          + " a unit).",
      "",
      "Examples:",
      "  varve token register --public-key device-7.jwk --name device-7",
      "  varve token register --public-key device-7.jwk --read '*' --append 'devices/{client}/'"
    })
public final class TokenRegisterCommand extends ClientCommand {

  /** A key has some 200 bytes. */
  private static final int MAX_KEY_BYTES = 16 * 1024;

  @Option(
      names = "--public-key",
      required = true,
      paramLabel = "FILE|JWK",
      description = "The client's public P-256 key: a JSON Web Key, or a file with one.")
  private String publicKey = "";

  @Option(
      names = "--read",
      paramLabel = "PREFIX",
      description =
          "Allow reading sources with this prefix; '*' = all, {client} = the client's id."
              + " May be repeated. Default: the gateways' configured grants.")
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

  public TokenRegisterCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    grants = ClientRecords.grants(read, append, types, tags, logs);
    if (name != null) {
      ClientRecords.requireName(name);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ClientKey key = key();
    ClientRecords records = new ClientRecords(client);
    ClientRecords.Found found = records.find(key.clientId());
    ClientRecord before =
        found
            .record()
            .orElseGet(
                () -> ClientRecord.registered(key, Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    ClientRecord next =
        ClientRecords.changed(
            "--public-key", () -> ClientRecords.with(before.register(key), grants, name));
    records.change(IdentityRecords.CLIENT_REGISTERED, found, next);
    ClientRecords.print(output, "registered", next);
    return ExitCode.DONE;
  }

  private ClientKey key() {
    try {
      return ClientKey.parse(publicKey.stripLeading().startsWith("{") ? publicKey : file());
    } catch (IdentityFormatException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--public-key");
    }
  }

  private String file() {
    Path file = Path.of(publicKey);
    try {
      if (Files.size(file) > MAX_KEY_BYTES) {
        throw CommandException.invalid(
            file + " has more than " + MAX_KEY_BYTES + " bytes", "--public-key");
      }
      return SavedText.read(file);
    } catch (IOException e) {
      throw new FileProblems(publicKey, "--public-key").unreadable(e);
    }
  }
}
