package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.UsageException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve group forward}: sends a group's events to a webhook. */
@Command(
    name = "forward",
    sortOptions = false,
    description = {
      "POST each event of a group to a URL as JSON, signed by the Standard Webhooks scheme.",
      "A 2xx status acknowledges the event. Any other refuses it, after waiting for Retry-After.",
      "429, 502 and 504 also slow down all requests. HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply.",
      "A request times out after the group's time to answer. Redirects are not followed."
    },
    footer = {
      "",
      "With --until-idle, exits with 1 if the group is stalled.",
      "",
      "Examples:",
      "  varve group forward shipping https://example.com/hook --secret-file webhook.secret"
    })
public final class GroupForwardCommand extends ConsumerCommand {
  private static final int MAX_PORT = 65_535;

  @Parameters(index = "1", paramLabel = "URL", description = "The http or https endpoint.")
  private String url = "";

  @Option(
      names = "--secret-file",
      required = true,
      paramLabel = "FILE",
      description = "File with the signing secret, whsec_BASE64; during a rotation, one per line.")
  private Path secretFile = Path.of("");

  @Option(
      names = "--stop-if-gone",
      description = "Exit with 1 when the endpoint responds with 410.")
  private boolean stopIfGone;

  public GroupForwardCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  Handler handler(Console console, Future<?> stopping) {
    // By default, the JDK withholds a password from a proxy for https URLs.
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    URI endpoint = endpoint();
    WebhookRequests requests =
        new WebhookRequests(
            endpoint,
            name(),
            WebhookSigner.read(secretFile),
            WebhookProxy.of(endpoint, console.environment()));
    return new WebhookHandler(requests, stopIfGone, console, stopping);
  }

  @Override
  ExitCode whenStalled() {
    return ExitCode.REFUSED;
  }

  /** Errors do not quote the URL, which may contain a credential. */
  private URI endpoint() {
    URI uri;
    try {
      uri = new URI(url);
    } catch (URISyntaxException e) {
      throw new UsageException("URL is malformed: " + e.getReason());
    }
    if (!url.matches("(?i)https?://.+") || uri.getHost() == null || uri.getPort() > MAX_PORT) {
      throw new UsageException(
          "URL must be http[s]://HOST[:PORT][/PATH], with only letters, digits, '-' and '.' in a host name");
    }
    if (uri.getRawUserInfo() != null) {
      throw new UsageException(
          "URL must not contain a user or password: the signature authenticates requests");
    }
    return uri;
  }
}
