package io.varve.node.security;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;

/**
 * The tokens that authenticate gateways. Gateways authenticate their clients, so anyone else who
 * could set an origin or write gateway records could impersonate any client. Immutable.
 */
public final class GatewayTokens {

  /** Several tokens are allowed, for rotation. */
  public static final int MAX_TOKENS = 16;

  /** Shorter tokens could be guessed. */
  public static final int MIN_LENGTH = 32;

  public static final int MAX_LENGTH = 512;

  private final List<String> tokens;

  private GatewayTokens(List<String> tokens) {
    this.tokens = List.copyOf(tokens);
  }

  /** No tokens: every caller counts as a gateway. */
  public static GatewayTokens none() {
    return new GatewayTokens(List.of());
  }

  /**
   * Treats only callers with one of these tokens as gateways.
   *
   * @param tokens this node sends the first to other nodes; empty = {@link #none()}
   * @throws IllegalArgumentException if there are more than {@value #MAX_TOKENS}, or a token is not
   *     {@value #MIN_LENGTH} to {@value #MAX_LENGTH} printable ASCII characters without spaces and
   *     commas; the message gives the token's number, not its value
   */
  public static GatewayTokens of(List<String> tokens) {
    if (tokens.size() > MAX_TOKENS) {
      throw new IllegalArgumentException(
          "there are " + tokens.size() + " tokens; at most " + MAX_TOKENS + " are allowed");
    }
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
    return new GatewayTokens(tokens);
  }

  /** Whether only callers with a token count as gateways. */
  public boolean required() {
    return !tokens.isEmpty();
  }

  /** Whether a token is known. Compares in constant time. */
  public boolean include(String token) {
    byte[] shown = token.getBytes(StandardCharsets.UTF_8);
    boolean found = false;
    for (String known : tokens) {
      found |= MessageDigest.isEqual(known.getBytes(StandardCharsets.UTF_8), shown);
    }
    return found;
  }

  /** Returns the token that this node sends with forwarded calls. */
  public Optional<String> own() {
    return tokens.stream().findFirst();
  }

  /** Reveals only the number of tokens. */
  @Override
  public String toString() {
    return tokens.size() + " gateway tokens";
  }
}
