package io.varve.gateway.identity;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;
import io.varve.tls.ReloadingTrustManager;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An issuer's key set, fetched on first use and refreshed after five minutes or for an unknown key.
 * Lookups block.
 */
final class IssuerKeys implements JWKSource<SecurityContext> {
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int MAX_BYTES = 256 << 10;

  /** Rate-limits fetches, so that forged tokens cannot make the gateway flood the issuer. */
  private static final Duration BETWEEN_FETCHES = Duration.ofSeconds(2);

  /** How long cached keys stay valid while the issuer is unreachable. */
  private static final Duration OUTAGE = Duration.ofHours(1);

  private final Issuer issuer;
  private final ResourceRetriever http;
  private final JWKSource<SecurityContext> keys;

  IssuerKeys(Issuer issuer) {
    this.issuer = issuer;
    this.http =
        new DefaultResourceRetriever(
            TIMEOUT_MILLIS,
            TIMEOUT_MILLIS,
            MAX_BYTES,
            true,
            ReloadingTrustManager.of(issuer.trustedCertificates())
                .context(Optional.empty())
                .getSocketFactory());
    this.keys =
        JWKSourceBuilder.<SecurityContext>create(
                url(issuer.url()), any -> http.retrieveResource(resolveJwksUrl()))
            .refreshAheadCache(false)
            .rateLimited(BETWEEN_FETCHES.toMillis())
            .outageTolerant(OUTAGE.toMillis())
            .build();
  }

  @Override
  public List<JWK> get(JWKSelector selector, SecurityContext context) throws KeySourceException {
    return keys.get(selector, context);
  }

  private URL resolveJwksUrl() throws IOException {
    if (issuer.jwksUri().isPresent()) {
      return url(issuer.jwksUri().get());
    }
    URL discovery = url(issuer.url().replaceFirst("/$", "") + "/.well-known/openid-configuration");
    try {
      Map<String, Object> said =
          JSONObjectUtils.parse(http.retrieveResource(discovery).getContent());
      if (!issuer.url().equals(said.get("issuer"))) {
        throw new IOException(
            discovery + " belongs to a different issuer, '" + said.get("issuer") + "'");
      }
      return url(String.valueOf(said.get("jwks_uri")));
    } catch (ParseException | IllegalArgumentException e) {
      throw new IOException(discovery + ": " + e.getMessage(), e);
    }
  }

  private static URL url(String text) {
    Issuer.requireSafe(text);
    try {
      return URI.create(text).toURL();
    } catch (MalformedURLException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
