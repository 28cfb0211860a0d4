package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.varve.gateway.http.ByteBudget;
import io.varve.gateway.http.EntityTags;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.Gzip;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Workers;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Turns pages of events into tagged, compressed responses. Large ones are encoded on a small pool,
 * so that a crowd which catches up does not delay pushes and streams. Thread-safe.
 */
final class PageResponses {
  /** Up to this size, encoding inline is faster than a thread hand-off. */
  private static final int SMALL_BYTES = 2_048;

  private final Workers encoding;
  private final ByteBudget memory;

  PageResponses(Workers encoding, ByteBudget memory) {
    this.encoding = encoding;
    this.memory = memory;
  }

  /**
   * Returns the response, or 304 if the caller has the page.
   *
   * @param bytes the page's approximate size, which is reserved until the response is sent
   */
  CompletableFuture<HttpResponse> of(
      Exchange exchange, UUID identity, long bytes, Supplier<byte[]> json) {
    Runnable release = memory.take(bytes);
    var _ = exchange.context().log().whenComplete().thenRun(release);
    Supplier<HttpResponse> response = () -> encode(exchange, identity.toString(), json.get());
    return bytes <= SMALL_BYTES
        ? CompletableFuture.completedFuture(response.get())
        // Nobody receives the response of an abandoned request.
        : encoding.run(() ->
            exchange.context().log().isComplete()
                ? HttpResponse.of(HttpStatus.NO_CONTENT)
                : response.get());
  }

  private static HttpResponse encode(Exchange exchange, String identity, byte[] json) {
    String tag = EntityTags.weak(json);
    boolean compress = Gzip.negotiate(exchange, json.length);
    if (EntityTags.matches(exchange, tag)) {
      return HttpResponses.notModified(
          tag, headers -> headers.set(HttpResponses.LOG_IDENTITY, identity));
    }
    return HttpResponses.bytes(
        MediaType.JSON,
        HttpData.wrap(compress ? Gzip.compress(json) : json),
        headers -> {
          headers.set(HttpHeaderNames.ETAG, tag).set(HttpResponses.LOG_IDENTITY, identity);
          if (compress) {
            headers.set(HttpHeaderNames.CONTENT_ENCODING, Gzip.ENCODING);
          }
        });
  }
}
