package io.varve.node.security;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The tokens in a node's configuration. Unlike stored tokens, they work without a leader. */
public final class ConfiguredTokens {

  public static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

  /** Shorter tokens could be guessed. */
  private static final int MIN_LENGTH = 32;

  private static final int MAX_LENGTH = 512;

  private final Map<String, Grant> byHash = new HashMap<>();
  private final Duration grace;

  /**
   * Takes the results of {@link #hashes} and {@link #hashesOf}.
   *
   * @param grace how long stored tokens are accepted after the leader last confirmed that this node
   *     is up to date
   */
  public ConfiguredTokens(
      List<String> administrators, List<String> backups, List<String> gateways, Duration grace) {
    gateways.forEach(hash -> byHash.put(hash, Grant.CONFIGURED_GATEWAY));
    backups.forEach(hash -> byHash.put(hash, Grant.CONFIGURED_BACKUP));
    administrators.forEach(hash -> byHash.put(hash, Grant.CONFIGURED_ADMINISTRATOR));
    this.grace = grace;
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

  /**
   * Hashes tokens that an operator has chosen.
   *
   * @throws IllegalArgumentException if a token is too short, too long or unfit for a header; the
   *     message gives the token's number, not its value
   */
  public static List<String> hashesOf(List<String> tokens) {
    for (int i = 0; i < tokens.size(); i++) {
      String token = tokens.get(i);
      if (token.length() < MIN_LENGTH || token.length() > MAX_LENGTH) {
        throw new IllegalArgumentException(
            "token %d has %d characters; a token must have %d to %d"
                .formatted(i + 1, token.length(), MIN_LENGTH, MAX_LENGTH));
      }
      if (!token.chars().allMatch(c -> c > ' ' && c < 0x7f && c != ',')) {
        throw new IllegalArgumentException(
            "token " + (i + 1) + " has a character that is blank, a comma, or not printable ASCII");
      }
    }
    return tokens.stream().map(AccessToken::hashOf).toList();
  }

  /** Returns the permissions of the token with this hash, if it is configured. */
  public Optional<Grant> grantOf(String hash) {
    return Optional.ofNullable(byHash.get(hash));
  }

  public Duration grace() {
    return grace;
  }
}
