package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.varve.gateway.http.EntityTags;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.Gzip;
import io.varve.gateway.http.HttpResponses;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Serves static files from {@code io/varve/gateway/static} on the class path. The few files are
 * cached in memory on first use. A path ending in {@code /} maps to its {@code index.html}.
 * Thread-safe.
 */
final class StaticFiles {
  private static final String ROOT = "/io/varve/gateway/static";

  private static final int PERMANENT_REDIRECT = 308;

  /** Valid paths: no {@code ..}, hidden files or encoded characters. */
  private static final Pattern PATH =
      Pattern.compile(
          "/(?:[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}/){0,8}(?:[A-Za-z0-9_-][A-Za-z0-9._-]{0,99})?");

  private static final Map<String, MediaType> TYPES =
      Map.ofEntries(
          Map.entry("html", MediaType.HTML_UTF_8),
          Map.entry(
              "js", MediaType.create("text", "javascript").withCharset(StandardCharsets.UTF_8)),
          Map.entry(
              "mjs", MediaType.create("text", "javascript").withCharset(StandardCharsets.UTF_8)),
          Map.entry("css", MediaType.CSS_UTF_8),
          Map.entry("svg", MediaType.SVG_UTF_8),
          Map.entry("png", MediaType.PNG),
          Map.entry("ico", MediaType.ICO),
          Map.entry("woff2", MediaType.create("font", "woff2")),
          Map.entry("json", MediaType.JSON),
          Map.entry("webmanifest", MediaType.create("application", "manifest+json")),
          // Serve TypeScript declarations as text, so that browsers display them.
          Map.entry("ts", MediaType.PLAIN_TEXT_UTF_8),
          Map.entry("txt", MediaType.PLAIN_TEXT_UTF_8),
          Map.entry("md", MediaType.PLAIN_TEXT_UTF_8));

  static final String CONTENT_SECURITY_POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none';"
          + " object-src 'none'";

  /** Misses are not cached, so the shipped files bound this map. */
  private final Map<String, Loaded> files = new ConcurrentHashMap<>();

  CompletableFuture<HttpResponse> answer(Exchange exchange) {
    return CompletableFuture.completedFuture(serve(exchange, exchange.context().path()));
  }

  /** Whether a request's path names a file, or a directory that has an {@code index.html}. */
  boolean has(String path) {
    return find(path).isPresent() || find(path + "/").isPresent();
  }

  private HttpResponse serve(Exchange exchange, String path) {
    Optional<Loaded> found = find(path);
    if (found.isEmpty()) {
      // Add the directory's trailing slash, or relative links in its page would break.
      return HttpResponse.of(
          ResponseHeaders.of(
              HttpStatus.valueOf(PERMANENT_REDIRECT), HttpHeaderNames.LOCATION, path + "/"));
    }
    Loaded file = found.get();
    boolean compress =
        file.gzipped().length() < file.bytes().length()
            && Gzip.negotiate(exchange, file.bytes().length());
    // A strong tag names one encoding.
    String tag = compress ? file.tag().replaceFirst("\"$", "-gzip\"") : file.tag();
    if (EntityTags.matches(exchange, file.tag())) {
      return HttpResponses.notModified(tag, StaticFiles::secure);
    }
    return HttpResponses.bytes(
        file.type(),
        compress ? file.gzipped() : file.bytes(),
        headers -> {
          headers.set(HttpHeaderNames.ETAG, tag);
          if (compress) {
            headers.set(HttpHeaderNames.CONTENT_ENCODING, Gzip.ENCODING);
          }
          secure(headers);
        });
  }

  private Optional<Loaded> find(String path) {
    if (!PATH.matcher(path).matches()) {
      return Optional.empty();
    }
    String name = path.endsWith("/") ? path + "index.html" : path;
    MediaType type = TYPES.get(name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT));
    if (type == null) {
      // This also prevents reading class path directories as files.
      return Optional.empty();
    }
    return Optional.ofNullable(files.get(name)).or(() -> load(name, type));
  }

  private Optional<Loaded> load(String name, MediaType type) {
    try (InputStream in = StaticFiles.class.getResourceAsStream(ROOT + name)) {
      if (in == null) {
        return Optional.empty();
      }
      byte[] bytes = in.readAllBytes();
      Loaded loaded =
          new Loaded(
              HttpData.wrap(bytes),
              HttpData.wrap(Gzip.compress(bytes)),
              type,
              EntityTags.strong(bytes));
      files.put(name, loaded);
      return Optional.of(loaded);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void secure(ResponseHeadersBuilder headers) {
    headers.set("content-security-policy", CONTENT_SECURITY_POLICY);
    headers.set("referrer-policy", "no-referrer");
    headers.set("cross-origin-opener-policy", "same-origin");
  }

  private record Loaded(HttpData bytes, HttpData gzipped, MediaType type, String tag) {}
}
