package io.varve.node.security;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A node's security settings.
 *
 * @param tls the certificate and trust settings; empty = plaintext
 * @param administratorHashes hashes of the administrator tokens; empty = tokens are not required
 * @param backupHashes hashes of the backup tokens, which also work without a leader
 * @param tokenGrace how long stored tokens are accepted after the leader last confirmed that this
 *     node is up to date
 */
public record Security(
    Optional<NodeTls> tls,
    List<String> administratorHashes,
    List<String> backupHashes,
    Duration tokenGrace) {
  public Security {
    administratorHashes = hashes(administratorHashes);
    backupHashes = hashes(backupHashes);
    if (!administratorHashes.isEmpty() && tls.isEmpty()) {
      throw new IllegalArgumentException(
          "tokens need tls: without it they travel in the clear, and anybody can pass for a node");
    }
  }

  /**
   * Converts token hashes to lower case.
   *
   * @throws IllegalArgumentException if a value is not a SHA-256 hash
   */
  public static List<String> hashes(List<String> given) {
    if (!given.stream().allMatch(hash -> hash.matches("[0-9a-fA-F]{64}"))) {
      // The message omits the value, which may be the token itself.
      throw new IllegalArgumentException(
          "each must be a token's SHA-256 in 64 hexadecimal digits, not the token");
    }
    return given.stream().map(hash -> hash.toLowerCase(Locale.ROOT)).toList();
  }

  /** Returns settings without TLS or authentication: every caller has full access. */
  public static Security none() {
    return new Security(Optional.empty(), List.of(), List.of(), Duration.ofSeconds(30));
  }

  /** Whether callers need tokens. */
  public boolean checksTokens() {
    return !administratorHashes.isEmpty();
  }
}
