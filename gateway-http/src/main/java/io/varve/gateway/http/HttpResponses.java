package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.varve.client.internal.json.Json;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** Builds HTTP responses. */
public final class HttpResponses {

  /** The header that carries the log identity in every response, once known. */
  public static final String LOG_IDENTITY = "Varve-Log-Identity";

  /** The header that carries the append id. */
  public static final String APPEND_ID = "Varve-Append-Id";

  private HttpResponses() {}

  /** Returns a JSON response that caches must revalidate. */
  public static HttpResponse json(UUID identity, String body) {
    return json(identity, body, headers -> {});
  }

  /** Returns a JSON response with additional headers. */
  public static HttpResponse json(
      UUID identity, String body, Consumer<ResponseHeadersBuilder> further) {
    return bytes(
        MediaType.JSON,
        HttpData.ofUtf8(body),
        headers -> {
          headers.set(LOG_IDENTITY, identity.toString());
          further.accept(headers);
        });
  }

  /** Returns a 200 response, marked {@code no-cache} unless {@code further} overrides that. */
  public static HttpResponse bytes(
      MediaType type, HttpData body, Consumer<ResponseHeadersBuilder> further) {
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(HttpStatus.OK)
            .contentType(type)
            .set(HttpHeaderNames.CACHE_CONTROL, "no-cache");
    further.accept(headers);
    return HttpResponse.of(headers.build(), body);
  }

  /** Returns a 304 response. */
  public static HttpResponse notModified(String tag, Consumer<ResponseHeadersBuilder> further) {
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(HttpStatus.NOT_MODIFIED)
            .set(HttpHeaderNames.ETAG, tag)
            .set(HttpHeaderNames.CACHE_CONTROL, "no-cache");
    further.accept(headers);
    return HttpResponse.of(headers.build());
  }

  /** Returns JSON with an ETag, or 304 if {@code If-None-Match} matches it. */
  public static HttpResponse tagged(Exchange exchange, UUID identity, String tag, String body) {
    return EntityTags.matches(exchange, tag)
        ? notModified(tag, headers -> headers.set(LOG_IDENTITY, identity.toString()))
        : json(identity, body, headers -> headers.set(HttpHeaderNames.ETAG, tag));
  }

  /** Returns a JSON object with {@code logIdentity} and the given fields. */
  public static String object(UUID identity, Json.Writing fields) {
    return Json.object(out -> {
      out.writeStringProperty("logIdentity", identity.toString());
      fields.to(out);
    });
  }

  /** Inserts {@code logIdentity} into a serialized JSON object. */
  public static String withIdentity(UUID identity, String object) {
    String field = "{\"logIdentity\":\"" + identity + '"';
    return object.equals("{}") ? field + "}" : field + "," + object.substring(1);
  }

  /**
   * Returns an event's content type if valid, otherwise {@code application/octet-stream}.
   * Unvalidated text would allow header injection.
   */
  public static MediaType payloadType(String contentType) {
    if (contentType.isEmpty()) {
      return MediaType.OCTET_STREAM;
    }
    Optional<MediaType> type = Optional.empty();
    if (contentType.chars().allMatch(c -> c >= ' ' && c < 0x7f)) {
      try {
        type = Optional.of(MediaType.parse(contentType));
      } catch (IllegalArgumentException e) {
        // Fall back to octet-stream.
      }
    }
    return type.filter(parsed -> !parsed.hasWildcard()).orElse(MediaType.OCTET_STREAM);
  }
}
