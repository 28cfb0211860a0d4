package io.varve.cli.moves;

import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.UsageException;
import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The address and credentials of the cluster that a log moves to. */
final class TargetOptions {
  @Option(
      names = "--to",
      paramLabel = "HOST:PORT[,…]",
      description = "Nodes of the cluster that gets the log.")
  private String address = "";

  @Option(
      names = "--to-token",
      paramLabel = "TOKEN",
      description =
          "Its administrator token. Default: VARVE_TO_TOKEN; --token is never sent there.")
  private @Nullable String token;

  @Option(
      names = "--to-tls-ca",
      paramLabel = "FILE",
      description = "Its CA certificates. Default: as --tls-ca.")
  private @Nullable Path authorities;

  @Option(
      names = "--to-tls-cert",
      paramLabel = "FILE",
      description = "The certificate chain to present there. Default: as --tls-cert.")
  private @Nullable Path certificate;

  @Option(
      names = "--to-tls-key",
      paramLabel = "FILE",
      description = "Its private key. Default: as --tls-key.")
  private @Nullable Path key;

  boolean isGiven() {
    return !address.isEmpty();
  }

  VarveClient connect(GlobalOptions globals, Map<String, String> environment) {
    if ((certificate == null) != (key == null)) {
      throw new UsageException("--to-tls-cert and --to-tls-key must be given together");
    }
    Optional<TlsOptions> shared = globals.tls(environment);
    String secret = token != null ? token : environment.getOrDefault("VARVE_TO_TOKEN", "");
    try {
      VarveClient.Builder builder =
          VarveClient.builder().target(address).deadline(globals.deadline(LogMoveCommand.DEADLINE));
      if (shared.isPresent() || authorities != null || certificate != null) {
        builder.tls(
            new TlsOptions(
                Optional.ofNullable(authorities)
                    .or(() -> shared.flatMap(TlsOptions::trustedCertificates)),
                Optional.ofNullable(certificate)
                    .or(() -> shared.flatMap(TlsOptions::certificateChain)),
                Optional.ofNullable(key).or(() -> shared.flatMap(TlsOptions::privateKey))));
      }
      return (secret.isEmpty() ? builder : builder.token(secret)).build();
    } catch (IllegalArgumentException | UncheckedIOException e) {
      throw new UsageException("the cluster at --to: " + e.getMessage());
    }
  }
}
