package io.varve.cli.gateway.clients;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GatewayAddress;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.gateway.GatewayCallException;
import io.varve.cli.gateway.GatewayIdentity;
import io.varve.cli.gateway.GatewayResponses;
import io.varve.cli.gateway.GatewayToken;
import io.varve.gateway.identity.ClientKeyPair;
import io.varve.gateway.identity.IdentityFormatException;
import io.varve.gateway.identity.IdentityRecords;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve token get}: obtains a gateway token for scripts or curl. */
@Command(
    name = "get",
    sortOptions = false,
    description = {
      "Print a token for a gateway, to be sent as 'Authorization: Bearer TOKEN'.",
      "The key file identifies the client, and is created on first use."
    },
    footer = {
      "",
      "Examples:",
      "  varve token get                                      # the demo's gateway",
      "  varve token get --http https://varve.example.com --key till-3.json"
    })
public final class TokenGetCommand implements Callable<Integer> {

  /** A placeholder for open gateways, which accept any token, so scripts need no special case. */
  private static final String ANY_TOKEN = "open";

  @Mixin private final GatewayAddress gateway = new GatewayAddress();

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description =
          "The client's private key file; created if missing, readable by its owner only."
              + " Default: one file per gateway in ~/.varve/client-keys.")
  private @Nullable Path key;

  private final GlobalOptions globals;
  private final Console console;

  public TokenGetCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    Output output = new Output(console, globals.json());
    GatewayIdentity identity =
        new GatewayIdentity(globals.http(console.environment()), gateway.uri(), globals.deadline());
    try {
      if (identity.asksForKeys()) {
        print(output, token(identity, pair(output)));
      } else {
        output.remark("varve: this gateway is open: it accepts any token and allows everything");
        output.result(
            fields -> {
              fields.writeStringProperty("outcome", "open");
              fields.writeStringProperty("token", ANY_TOKEN);
            },
            ANY_TOKEN);
      }
    } catch (GatewayCallException e) {
      throw GatewayAddress.failure(e);
    }
    output.flush();
    return ExitCode.DONE.code();
  }

  private ClientKeyPair pair(Output output) {
    Path file = key == null ? keyOf(gateway.uri()) : key;
    boolean there = Files.exists(file);
    try {
      ClientKeyPair pair = ClientKeyPair.open(file);
      if (!there) {
        output.remark(
            "varve: created the key of client " + pair.publicKey().clientId() + ", " + file);
      }
      ClientKeyPair.warning(file).ifPresent(warning -> output.remark("varve: " + warning));
      return pair;
    } catch (IdentityFormatException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--key");
    }
  }

  /**
   * Returns a per-gateway key file, as browsers keep one key per site. With a shared key, one
   * gateway could relay another's challenge and impersonate the client there.
   */
  private Path keyOf(URI address) {
    int port = address.getPort();
    if (port < 0) {
      port = address.getScheme().equals("https") ? 443 : 80;
    }
    String host = address.getHost().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.-]", "_");
    String home = console.environment().getOrDefault("HOME", "");
    return Path.of(home.isEmpty() ? System.getProperty("user.home") : home)
        .resolve(".varve")
        .resolve("client-keys")
        .resolve(host + "-" + port + ".json");
  }

  private static GatewayToken token(GatewayIdentity identity, ClientKeyPair pair) {
    try {
      return identity.token(pair).join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof GatewayCallException refused)) {
        throw GatewayCallException.unavailable(
            "the gateway does not respond: " + GatewayResponses.said(e.getCause()));
      }
      if (refused.code().equals("CLIENT_UNKNOWN")) {
        throw new CommandException(
            ExitCode.REFUSED,
            refused.code(),
            refused.getMessage()
                + "\nThe gateway's operator can register this client with\n  varve token register"
                + " --public-key '"
                + pair.publicKey().toJwk()
                + "'",
            "");
      }
      throw refused;
    }
  }

  private static void print(Output output, GatewayToken token) {
    output.result(
        fields -> {
          fields.writeStringProperty("outcome", "issued");
          fields.writeStringProperty("clientId", token.clientId());
          fields.writeStringProperty("token", token.text());
          fields.writeStringProperty("expires", token.expires().toString());
          fields.writeObjectPropertyStart("grants");
          IdentityRecords.write(fields, token.grants());
          fields.writeEndObject();
        },
        token.text());
  }
}
