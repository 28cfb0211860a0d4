package io.varve.cli.command;

import io.varve.client.TlsOptions;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Creates HTTP clients for gateways. */
public final class GatewayHttp {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private GatewayHttp() {}

  /**
   * Creates an HTTP client.
   *
   * @param tls trusted CAs and client certificate for https; empty = the JVM's trust store
   * @throws UsageException if a certificate or key file is invalid
   */
  public static HttpClient client(Optional<TlsOptions> tls) {
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)

            // No callback blocks, and a thread hand-off per response chunk would limit benchmarks.
            .executor(Runnable::run)
            .connectTimeout(CONNECT_TIMEOUT);
    tls.map(GatewayHttp::context).ifPresent(builder::sslContext);
    return builder.build();
  }

  public static SSLContext context(TlsOptions tls) {
    try {
      return ReloadingTrustManager.of(tls.trustedCertificates())
          .context(
              tls.certificateChain()
                  .map(chain -> new ReloadingKeyManager(chain, tls.privateKey().orElseThrow())));
    } catch (UncheckedIOException e) {
      throw new UsageException("--tls-ca, --tls-cert, --tls-key: " + e.getMessage());
    }
  }
}
