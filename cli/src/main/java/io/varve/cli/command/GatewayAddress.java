package io.varve.cli.command;

import io.varve.cli.gateway.GatewayCallException;
import io.varve.demo.DemoPorts;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flag that names a gateway. */
public final class GatewayAddress {

  @Option(
      names = "--http",
      paramLabel = "URL",
      description = "Gateway URL. Default: the demo's gateway.")
  private @Nullable String http;

  /**
   * Returns the gateway's http or https URL, with a trailing slash.
   *
   * @throws UsageException if the URL is invalid or has a path
   */
  public URI uri() {
    String address = http == null ? "http://" + DemoPorts.defaults().httpAddress() : http;
    try {
      URI uri = URI.create(address);
      String root = uri.getScheme() + "://" + uri.getRawAuthority();
      if (root.matches("https?://.+")
          && uri.getHost() != null
          && uri.getRawUserInfo() == null
          && (address.equals(root) || address.equals(root + "/"))) {
        return URI.create(root + "/");
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw new UsageException(
        "--http must be like http://127.0.0.1:4709, without a path, not '" + address + "'");
  }

  /** Converts a gateway failure to a command error. */
  public static CommandException failure(GatewayCallException failure) {
    return failure.answered()
        ? CommandException.refused(failure.getMessage())
        : new CommandException(ExitCode.UNAVAILABLE, "UNAVAILABLE", failure.getMessage(), "--http");
  }
}
