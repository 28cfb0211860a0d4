package io.varve.client;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * How to reach a {@linkplain VarveClient.Builder#otherCluster further cluster}. It inherits no
 * credentials from the first.
 *
 * @param targets node addresses, each {@code HOST:PORT}; at least one
 * @param tls empty for plaintext
 * @param token the access token: 1 or more printable ASCII characters without spaces
 */
public record ClusterOptions(
    List<String> targets, Optional<TlsOptions> tls, Optional<String> token) {
  public ClusterOptions {
    targets = targets.stream().map(String::strip).toList();
    if (targets.isEmpty()) {
      throw new IllegalArgumentException("at least one target is required");
    }
    Objects.requireNonNull(tls, "tls");
    token.ifPresent(ClusterOptions::checkToken);
  }

  /** Takes comma-separated node addresses, and uses neither TLS nor a token. */
  public static ClusterOptions of(String addresses) {
    return new ClusterOptions(
        List.of(addresses.split(",", -1)), Optional.empty(), Optional.empty());
  }

  /** Returns a copy that encrypts connections. */
  public ClusterOptions withTls(TlsOptions options) {
    return new ClusterOptions(targets, Optional.of(options), token);
  }

  /** Returns a copy that sends this token. */
  public ClusterOptions withToken(String value) {
    return new ClusterOptions(targets, tls, Optional.of(value));
  }

  static void checkToken(String token) {
    if (token.isEmpty() || !token.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
      throw new IllegalArgumentException("the token must be printable ASCII without spaces");
    }
  }

  /** Omits the token. */
  @Override
  public String toString() {
    return String.join(",", targets);
  }
}
