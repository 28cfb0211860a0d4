package io.varve.cli.command;

import io.varve.cli.demo.DemoPorts;
import io.varve.cli.gateway.GatewayException;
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
   * Where the gateway is: an http or https address that ends with a slash.
   *
   * @throws UsageException if it is anything else, or has a path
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
      // Said below.
    }
    throw new UsageException(
        "--http must be like http://127.0.0.1:4709, without a path, not '" + address + "'");
  }

  /** How a command ends that the gateway did not answer, or said no to. */
  public static CommandException failure(GatewayException failure) {
    return failure.answered()
        ? CommandException.refused(failure.getMessage())
        : new CommandException(ExitCode.UNAVAILABLE, "UNAVAILABLE", failure.getMessage(), "--http");
  }
}
