package io.varve.cli.groups;

import com.google.common.base.Throwables;
import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.Refusal;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.time.Instant;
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

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .followRedirects(HttpClient.Redirect.NEVER)
          .connectTimeout(CONNECT_TIMEOUT)
          .build();
  private final WebhookRequests requests;
  private final Console console;
  private final Future<?> stopping;

  WebhookHandler(WebhookRequests requests, Console console, Future<?> stopping) {
    this.requests = requests;
    this.console = console;
    this.stopping = stopping;
  }

  @Override
  public void handle(Delivered delivered) throws InterruptedException {
    try {
      ResponseInfo response = send(delivered);
      int status = response.statusCode();
      if (status / 100 != 2) {
        Duration delay =
            RetryAfter.parse(
                response.headers().firstValue("Retry-After").orElse(""), Instant.now());
        Refusal refusal =
            ConsumerCommand.refusal(
                console,
                delivered,
                "HTTP "
                    + status
                    + (status / 100 == 3 ? ", redirects are not followed" : "")
                    + (delay.isZero() ? "" : ", retry after " + DurationFlags.text(delay)));
        // An open delivery keeps other consumers from retrying early, too.
        hold(delivered, stopping, delay);
        throw refusal;
      }
    } catch (ExecutionException e) {
      throw ConsumerCommand.refusal(console, delivered, describe(e));
    } catch (InterruptedException e) {
      ConsumerCommand.report(
          console, "cancelled", delivered, "the delivery timed out or was withdrawn");
      throw e;
    }
  }

  /** Returns the status and headers, whatever becomes of the body. */
  private ResponseInfo send(Delivered delivered) throws InterruptedException, ExecutionException {
    CompletableFuture<ResponseInfo> head = new CompletableFuture<>();
    CompletableFuture<?> exchange =
        http.sendAsync(
            requests.of(delivered.delivery().log(), delivered.event(), Instant.now()),
            response -> {
              head.complete(response);
              return HttpResponse.BodySubscribers.discarding();
            });
    var unused =
        exchange.exceptionally(
            failure -> {
              head.completeExceptionally(failure);
              return null;
            });
    try {
      ResponseInfo response = head.get();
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

  private static String describe(ExecutionException failure) {
    Throwable cause = failure.getCause();
    if (Throwables.getRootCause(failure) instanceof UnresolvedAddressException) {
      return "unknown host";
    }
    if (cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException) {
      return "cannot connect";
    }
    if (cause instanceof SSLException) {
      return "TLS failed: " + cause.getMessage();
    }
    return "the connection ended without a valid HTTP response";
  }
}
