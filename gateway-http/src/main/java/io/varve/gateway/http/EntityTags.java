package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Computes and compares ETags.
 *
 * <p>Compressing proxies rewrite tags, and clients send the rewritten form back: nginx, Envoy and
 * others turn {@code "4"} into {@code W/"4"}, Apache into {@code "4-gzip"} or {@code "4-br"}, and
 * Jetty into {@code "4--gzip"}. A tag identifies the uncompressed content, so all these forms
 * match.
 */
public final class EntityTags {

  /** 128 bits make collisions negligible. */
  private static final int DIGEST_BYTES = 16;

  private static final Pattern TAG = Pattern.compile("(?:W/)?\"([\\x21\\x23-\\x7e]*)\"");

  /** Matches a tag with a proxy's compression suffix. */
  private static final Pattern PACKED =
      Pattern.compile("(.+?)(?:--?|;)(?:gzip|gunzip|deflate|br|zstd)");

  private EntityTags() {}

  /** The weak tag of a body. */
  public static String weak(byte[] body) {
    return "W/" + strong(body);
  }

  /** The strong tag of a body. */
  public static String strong(byte[] body) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(body);
      return '"'
          + Base64.getUrlEncoder()
              .withoutPadding()
              .encodeToString(Arrays.copyOf(digest, DIGEST_BYTES))
          + '"';
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }

  /** Whether {@code If-None-Match} is {@code *} or weakly matches the tag (RFC 9110). */
  public static boolean matches(Exchange exchange, String tag) {
    return exchange.headers().getAll(HttpHeaderNames.IF_NONE_MATCH).stream()
        .anyMatch(header -> matches(header, tag));
  }

  /** Whether the header lists the tag or is {@code *}. */
  static boolean matches(String header, String tag) {
    if (header.strip().equals("*")) {
      return true;
    }
    String own = tag.substring(tag.indexOf('"') + 1, tag.length() - 1);
    Matcher tags = TAG.matcher(header);
    while (tags.find()) {
      // Also compare verbatim: a digest may happen to end like a compression suffix.
      if (tags.group(1).equals(own) || unpacked(tags.group(1)).equals(own)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a header's single tag without quotes or proxy additions, or empty if the header is not
   * exactly one tag.
   */
  public static Optional<String> only(String header) {
    Matcher tag = TAG.matcher(header);
    return tag.matches() ? Optional.of(unpacked(tag.group(1))) : Optional.empty();
  }

  private static String unpacked(String text) {
    Matcher packed = PACKED.matcher(text);
    return packed.matches() ? packed.group(1) : text;
  }
}
