package io.varve.gateway.sse;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientRequestContext;
import com.linecorp.armeria.client.ClientRequestContextCaptor;
import com.linecorp.armeria.client.Clients;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.SessionProtocol;
import io.varve.testing.Eventually;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** An HTTP/2 SSE client that requests one chunk at a time. Many can share a connection. */
final class Http2Sse implements SseClient {
  private static final SseMessage ENDED = new SseMessage("ended", "", "");

  private final BlockingQueue<SseMessage> messages = new LinkedBlockingQueue<>();
  private final SseParser parser;
  private final HttpResponse response;
  private final ClientRequestContext context;
  private volatile Subscription subscription;

  /**
   * Opens a stream.
   *
   * @param query the query string including its question mark, or empty
   * @param headers alternating names and values
   */
  Http2Sse(ClientFactory factory, int port, String query, String... headers) {
    this(factory, port, query, false, Optional.empty(), headers);
  }

  /** Opens a stream that is not read until {@link #resume}. */
  static Http2Sse paused(ClientFactory factory, int port, String query) {
    return new Http2Sse(factory, port, query, true, Optional.empty());
  }

  /** Opens a stream that passes its messages to a consumer. */
  static Http2Sse to(Consumer<SseMessage> messages, ClientFactory factory, int port, String query) {
    return new Http2Sse(factory, port, query, false, Optional.of(messages));
  }

  private Http2Sse(
      ClientFactory factory,
      int port,
      String query,
      boolean paused,
      Optional<Consumer<SseMessage>> customListener,
      String... headers) {
    Consumer<SseMessage> listener = customListener.orElse(messages::add);
    this.parser = new SseParser(listener);
    WebClient client =
        WebClient.builder(SessionProtocol.H2C, Endpoint.of("127.0.0.1", port))
            .factory(factory)
            .responseTimeoutMillis(0)
            .writeTimeoutMillis(0)
            .maxResponseLength(0)
            .build();
    RequestHeadersBuilder request = RequestHeaders.builder(HttpMethod.GET, "/v1/stream" + query);
    for (int i = 0; i < headers.length; i += 2) {
      request.add(headers[i], headers[i + 1]);
    }
    try (ClientRequestContextCaptor captor = Clients.newContextCaptor()) {
      response = client.execute(HttpRequest.of(request.build()));
      context = captor.get();
    }
    response.subscribe(
        new Subscriber<HttpObject>() {
          @Override
          public void onSubscribe(Subscription begun) {
            subscription = begun;
            if (!paused) {
              begun.request(1);
            }
          }

          @Override
          public void onNext(HttpObject object) {
            if (object instanceof ResponseHeaders status && status.status().code() != 200) {
              listener.accept(new SseMessage("status", "", status.status().codeAsText()));
            } else if (object instanceof HttpData data) {
              parser.take(data.array(), 0, data.length());
            }
            subscription.request(1);
          }

          @Override
          public void onError(Throwable failure) {
            listener.accept(new SseMessage("failed", "", failure.toString()));
            messages.add(ENDED);
          }

          @Override
          public void onComplete() {
            messages.add(ENDED);
          }
        });
  }

  /** Starts reading. */
  void resume() {
    Eventually.holds("the request is made", () -> subscription != null);
    subscription.request(1);
  }

  @Override
  public Optional<SseMessage> poll() {
    try {
      SseMessage said = messages.poll(60, TimeUnit.SECONDS);
      if (said == null) {
        throw new AssertionError("nothing was said for a minute");
      }
      if (said.equals(ENDED)) {
        messages.add(ENDED);
        return Optional.empty();
      }
      return Optional.of(said);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    // On the connection's thread. If another thread aborts a response while a frame of it is read,
    // Armeria's client closes the whole connection, and with it the streams of other clients.
    context.eventLoop().withoutContext().execute(response::abort);
  }
}
