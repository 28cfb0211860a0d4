package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses whole responses. Armeria's encoder would run on the event loop, and drop the length by
 * which {@link SlowLinks} extends the timeout.
 */
public final class Gzip {
  /** The value of {@code Content-Encoding}. */
  public static final String ENCODING = "gzip";

  /** A smaller body fits one packet anyway. */
  private static final int MIN_BYTES = 1_024;

  /** An element of {@code Accept-Encoding} that names gzip with a weight above zero. */
  private static final Pattern ACCEPTED =
      Pattern.compile(
          "(?:^|,)\\s*gzip\\s*(?:;\\s*q=(?:1|0\\.0*[1-9])[0-9.]*\\s*)?(?:,|$)",
          Pattern.CASE_INSENSITIVE);

  private Gzip() {}

  /** Returns whether to compress a body of this size, and adds the {@code Vary} header. */
  public static boolean negotiate(Exchange exchange, int bytes) {
    if (bytes < MIN_BYTES) {
      return false;
    }
    exchange.context().addAdditionalResponseHeader(HttpHeaderNames.VARY, "Accept-Encoding");
    return exchange.headers().getAll(HttpHeaderNames.ACCEPT_ENCODING).stream()
        .anyMatch(header -> ACCEPTED.matcher(header).find());
  }

  /** Takes tens of milliseconds per megabyte. */
  public static byte[] compress(byte[] body) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream(body.length / 4);
    try (GZIPOutputStream out = new GZIPOutputStream(compressed, 8 << 10)) {
      out.write(body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }
}
