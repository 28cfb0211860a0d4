package io.varve.spring;

import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties under {@code varve}.
 *
 * @param target Nodes of the cluster, HOST:PORT each. Name all of them: the client then starts
 *     while some are down. Default: those of 'varve demo'.
 * @param token Sent with every call as 'authorization: Bearer TOKEN'.
 * @param logIdentity The log to insist on. Default: that of the first answer.
 * @param deadline How long a call may take, retries included.
 * @param connectTimeout How long connecting to one node may take.
 * @param learnAddresses Whether to go to nodes under the addresses that the cluster names.
 * @param tls How connections are encrypted.
 * @param warmUp Connecting while the application starts.
 * @param health The health indicator.
 */
@ConfigurationProperties("varve")
public record VarveProperties(
    @DefaultValue({"127.0.0.1:4700", "127.0.0.1:4701", "127.0.0.1:4702"}) List<String> target,
    @Nullable String token,
    @Nullable UUID logIdentity,
    @DefaultValue("10s") Duration deadline,
    @DefaultValue("2s") Duration connectTimeout,
    @DefaultValue("true") boolean learnAddresses,
    @DefaultValue Tls tls,
    @DefaultValue WarmUp warmUp,
    @DefaultValue Health health) {

  /**
   * How connections are encrypted. Files are PEM.
   *
   * @param enabled Whether they are. Naming a file enables it too.
   * @param trustedCertificates Authorities to trust. Default: those of the JVM.
   * @param certificateChain This client's certificate, for servers that ask for one.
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
   * Connecting while the application starts, before it takes requests.
   *
   * @param timeout How long the start waits for the cluster. 0 = connect at the first use.
   * @param required Whether the start fails if the cluster has not answered by then.
   */
  public record WarmUp(
      @DefaultValue("5s") Duration timeout, @DefaultValue("false") boolean required) {}

  /**
   * The health indicator.
   *
   * @param timeout How long the cluster may take to answer before it counts as down.
   * @param projections Whether it is down while a projection of the client has ended by a failure.
   */
  public record Health(
      @DefaultValue("2s") Duration timeout, @DefaultValue("true") boolean projections) {
    @ConstructorBinding
    public Health {}

    /** One that looks at projections. */
    public Health(Duration timeout) {
      this(timeout, true);
    }
  }

  VarveClient.Builder clientBuilder() {
    VarveClient.Builder builder =
        VarveClient.builder()
            .targets(target)
            .deadline(deadline)
            .connectTimeout(connectTimeout)
            .learnAddresses(learnAddresses);
    if (token != null) {
      builder.token(token);
    }
    if (logIdentity != null) {
      builder.logIdentity(logIdentity);
    }
    tls.options().ifPresent(builder::tls);
    return builder;
  }
}
