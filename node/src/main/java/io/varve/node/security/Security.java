package io.varve.node.security;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * How a node protects itself.
 *
 * @param tls its certificate and whose it takes; empty = it speaks in the clear
 * @param administratorHashes of the tokens that may do everything; none = no token is asked for
 * @param backupHashes of the tokens that may make backups, also while there is no leader
 * @param tokenGrace for how long the log's tokens are taken after the leader last confirmed that
 *     this node is up to date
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
   * Hashes of tokens, in lower case.
   *
   * @throws IllegalArgumentException if one is none
   */
  public static List<String> hashes(List<String> given) {
    if (!given.stream().allMatch(hash -> hash.matches("[0-9a-fA-F]{64}"))) {
      // Not quoted: it may be the token itself.
      throw new IllegalArgumentException(
          "each must be a token's SHA-256 in 64 hexadecimal digits, not the token");
    }
    return given.stream().map(hash -> hash.toLowerCase(Locale.ROOT)).toList();
  }

  /** Everybody who reaches the node may do everything. */
  public static Security none() {
    return new Security(Optional.empty(), List.of(), List.of(), Duration.ofSeconds(30));
  }

  /** Whether callers need tokens. */
  public boolean checksTokens() {
    return !administratorHashes.isEmpty();
  }
}
