package io.varve.spring;

import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties under {@code varve}.
 *
 * @param target Node addresses, each HOST:PORT. List all nodes so that the client can start while
 *     some are down. Default: those of 'varve demo'.
 * @param token Access token, sent with every call as 'authorization: Bearer TOKEN'.
 * @param log The name of the client's log. Default: 'default'.
 * @param logIdentity Required log identity. Default: that of the first response.
 * @param deadline How long a call may take, retries included.
 * @param connectTimeout How long connecting to one node may take.
 * @param learnAddresses Whether to connect to the node addresses that the cluster advertises.
 * @param tls TLS settings.
 * @param warmUp Connecting at startup.
 * @param health The health indicator.
 * @param otherClusters Further clusters in which logs are looked up, each with target, token and
 *     tls.
 * @param causation Whether reactions and verdicts get causationId and correlationId in their
 *     metadata.
 */
@ConfigurationProperties("varve")
public record VarveProperties(
    @DefaultValue({"127.0.0.1:4700", "127.0.0.1:4701", "127.0.0.1:4702"}) List<String> target,
    @Nullable String token,
    @Nullable String log,
    @Nullable UUID logIdentity,
    @DefaultValue("10s") Duration deadline,
    @DefaultValue("2s") Duration connectTimeout,
    @DefaultValue("true") boolean learnAddresses,
    @DefaultValue Tls tls,
    @DefaultValue WarmUp warmUp,
    @DefaultValue Health health,
    @DefaultValue List<OtherCluster> otherClusters,
    @DefaultValue("false") boolean causation) {

  /**
   * A further cluster. It inherits no credentials from the first.
   *
   * @param target Node addresses, each HOST:PORT.
   * @param token Access token.
   * @param tls TLS settings.
   */
  public record OtherCluster(
      @DefaultValue List<String> target, @Nullable String token, @DefaultValue Tls tls) {}

  /**
   * TLS settings. Files are in PEM format.
   *
   * @param enabled Whether to use TLS. Setting any file also enables it.
   * @param trustedCertificates Trusted CA certificates. Default: the JVM's trust store.
   * @param certificateChain Client certificate, for mutual TLS.
   * @param privateKey The certificate's private key, PKCS #8.
   */
  public record Tls(
      @DefaultValue("false") boolean enabled,
      @Nullable Path trustedCertificates,
      @Nullable Path certificateChain,
      @Nullable Path privateKey) {

    private Optional<TlsOptions> options() {
      if (!enabled
          && trustedCertificates == null
          && certificateChain == null
          && privateKey == null) {
        return Optional.empty();
      }
      return Optional.of(
          new TlsOptions(
              Optional.ofNullable(trustedCertificates),
              Optional.ofNullable(certificateChain),
              Optional.ofNullable(privateKey)));
    }
  }

  /**
   * Connecting at startup, before the application accepts requests.
   *
   * @param timeout How long startup waits for the cluster. 0 = connect on first use.
   * @param required Whether startup fails if the cluster has not responded by then.
   */
  public record WarmUp(
      @DefaultValue("5s") Duration timeout, @DefaultValue("false") boolean required) {}

  /**
   * The health indicator.
   *
   * @param timeout How long the cluster may take to respond before it counts as down.
   * @param projections Whether a failed projection of the client makes the status DOWN.
   */
  public record Health(
      @DefaultValue("2s") Duration timeout, @DefaultValue("true") boolean projections) {}

  VarveClient.Builder clientBuilder() {
    VarveClient.Builder builder =
        VarveClient.builder()
            .targets(target)
            .deadline(deadline)
            .connectTimeout(connectTimeout)
            .learnAddresses(learnAddresses)
            .causation(causation);
    if (token != null) {
      builder.token(token);
    }
    if (log != null) {
      builder.log(log);
    }
    if (logIdentity != null) {
      builder.logIdentity(logIdentity);
    }
    tls.options().ifPresent(builder::tls);
    for (OtherCluster other : otherClusters) {
      builder.otherCluster(
          new ClusterOptions(
              other.target(), other.tls().options(), Optional.ofNullable(other.token())));
    }
    return builder;
  }
}
