package io.varve.cli.command;

import io.varve.client.TlsOptions;
import io.varve.tls.OwnCertificate;
import io.varve.tls.Trust;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Makes what speaks HTTP to gateways. */
public final class GatewayHttp {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private GatewayHttp() {}

  /**
   * An HTTP client.
   *
   * @param tls whom it trusts and who it is, where the gateway's address is https; empty = whom the
   *     JVM trusts
   * @throws UsageException if the files are no certificates and key
   */
  public static HttpClient client(Optional<TlsOptions> tls) {
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)

            // Nothing here waits, and a hand-over for each piece of an answer would bound a
            // benchmark.
            .executor(Runnable::run)
            .connectTimeout(CONNECT_TIMEOUT);
    tls.map(GatewayHttp::context).ifPresent(builder::sslContext);
    return builder.build();
  }

  public static SSLContext context(TlsOptions tls) {
    try {
      return Trust.of(tls.trustedCertificates())
          .context(
              tls.certificateChain()
                  .map(chain -> new OwnCertificate(chain, tls.privateKey().orElseThrow())));
    } catch (UncheckedIOException e) {
      throw new UsageException("--tls-ca, --tls-cert, --tls-key: " + e.getMessage());
    }
  }
}
