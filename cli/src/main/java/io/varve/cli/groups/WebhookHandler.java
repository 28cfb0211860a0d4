package io.varve.cli.groups;

import com.google.common.base.Throwables;
import io.varve.cli.command.Console;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.Refusal;
import io.varve.config.DurationText;
import java.net.ConnectException;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/**
 * Sends one request per delivery, and aborts it when the handler is interrupted. The group does the
 * retrying. It also stores the reasons for refusals, beyond the reach of erasures, so they quote
 * neither the URL nor the response. Thread-safe.
 */
final class WebhookHandler implements ConsumerCommand.Handler {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** A response body is read only so that its connection can be reused. */
  private static final Duration BODY_TIMEOUT = Duration.ofMillis(250);

  /** Well below the shortest ack timeout, 100 ms. */
  private static final long RENEW_MILLIS = 25;

  private static final int GONE = 410;
  private static final Set<Integer> OVERLOADED = Set.of(429, 502, 504);

  private record Response(int status, String retryAfter) {}

  private final EndpointThrottle throttle = new EndpointThrottle(System::nanoTime);
  private final HttpClient http;
  private final WebhookRequests requests;
  private final boolean stopIfGone;
  private final Console console;
  private final Future<?> stopping;
  private volatile boolean gone;

  WebhookHandler(
      WebhookRequests requests, boolean stopIfGone, Console console, Future<?> stopping) {
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(CONNECT_TIMEOUT);
    requests.proxy().ifPresent(proxy -> builder.proxy(ProxySelector.of(proxy.address())));
    this.http = builder.build();
    this.requests = requests;
    this.stopIfGone = stopIfGone;
    this.console = console;
    this.stopping = stopping;
  }

  @Override
  public void handle(Delivered delivered) throws InterruptedException {
    try {
      while (!throttle.tryAcquire()) {
        if (stopping.isDone() || gone) {
          throw new Refusal("not sent: the forwarder stopped while the endpoint was overloaded");
        }
        hold(delivered, stopping, Duration.ofMillis(RENEW_MILLIS));
      }
      long sentAt = System.nanoTime();
      Response response = send(delivered);
      if (response.status / 100 != 2) {
        throw failed(delivered, response, sentAt);
      }
      throttle.succeeded(sentAt);
    } catch (ExecutionException e) {
      throw ConsumerCommand.refusal(console, delivered, describe(e));
    } catch (InterruptedException e) {
      ConsumerCommand.report(
          console, "cancelled", delivered, "the delivery timed out or was withdrawn");
      throw e;
    }
  }

  @Override
  public Optional<String> failure() {
    return gone ? Optional.of("the endpoint responded with 410 Gone") : Optional.empty();
  }

  private Refusal failed(Delivered delivered, Response response, long sentAt)
      throws InterruptedException {
    Duration delay = RetryAfter.parse(response.retryAfter, Instant.now());
    Duration pause =
        OVERLOADED.contains(response.status) ? throttle.overloaded(sentAt, delay) : delay;
    Refusal refusal =
        ConsumerCommand.refusal(
            console,
            delivered,
            "HTTP "
                + response.status
                + (response.status / 100 == 3 ? ", redirects are not followed" : "")
                + (delay.isZero()
                    ? ""
                    : ", retry after "
                        + DurationText.format(Duration.ofSeconds(delay.toSeconds()))));
    if (response.status == GONE && stopIfGone) {
      gone = true;
    } else {
      // An open delivery keeps other consumers from retrying early, too.
      hold(delivered, stopping, pause);
    }
    return refusal;
  }

  /** Returns the response, whatever becomes of its body. */
  private Response send(Delivered delivered) throws InterruptedException, ExecutionException {
    CompletableFuture<Response> head = new CompletableFuture<>();
    CompletableFuture<?> exchange =
        http.sendAsync(
            requests.of(delivered.delivery().log(), delivered.event(), Instant.now()),
            response -> {
              head.complete(
                  new Response(
                      response.statusCode(),
                      response.headers().firstValue("Retry-After").orElse("")));
              return HttpResponse.BodySubscribers.discarding();
            });
    var _ =
        exchange.exceptionally(failure -> {
          // The JDK rejects a 204 whose headers announce a body, and says so only in words.
          if (String.valueOf(failure.getMessage()).endsWith("with 204 response")) {
            head.complete(new Response(204, ""));
          } else {
            head.completeExceptionally(failure);
          }
          return null;
        });
    try {
      Response response = head.get();
      hold(delivered, exchange, BODY_TIMEOUT);
      return response;
    } finally {
      exchange.cancel(true);
    }
  }

  /** Keeps a delivery from timing out until a future completes or the limit has passed. */
  private static void hold(Delivered delivered, Future<?> until, Duration limit)
      throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (!until.isDone() && System.nanoTime() - deadline < 0) {
      delivered.moreTime();
      try {
        until.get(RENEW_MILLIS, TimeUnit.MILLISECONDS);
      } catch (ExecutionException | TimeoutException e) {
        // The loop's condition covers both.
      }
    }
  }

  private String describe(ExecutionException failure) {
    Throwable cause = failure.getCause();
    if (Throwables.getRootCause(failure) instanceof UnresolvedAddressException) {
      return "unknown host";
    }
    if (cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException) {
      return requests.proxy().isPresent() ? "cannot connect to the proxy" : "cannot connect";
    }
    if (String.valueOf(cause).contains("Tunnel failed")) {
      return "the proxy refused the connection: check its user, password and rules";
    }
    if (cause instanceof SSLException) {
      return "TLS failed: " + cause.getMessage();
    }
    return "the connection ended without a valid HTTP response";
  }
}
