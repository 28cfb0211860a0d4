package io.varve.gateway.http;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An endpoint's view of one request. Used by one thread at a time. */
public final class Exchange {
  private final ServiceRequestContext context;
  private final HttpRequest request;
  private final Query query;
  private final ByteBudget bodies;
  private final Authenticator authenticator;
  private Optional<Caller> caller;
  private Consumer<Caller> readCheck = anyone -> {};
  private @Nullable CompletableFuture<byte[]> body;

  /**
   * @param query the query, already checked against the route's parameters
   * @param caller the authenticated caller; empty on public routes
   * @param bodies the memory budget for request bodies
   */
  Exchange(
      ServiceRequestContext context,
      HttpRequest request,
      Query query,
      Optional<Caller> caller,
      ByteBudget bodies,
      Authenticator authenticator) {
    this.authenticator = authenticator;
    this.context = context;
    this.request = request;
    this.query = query;
    this.caller = caller;
    this.bodies = bodies;
  }

  public ServiceRequestContext context() {
    return context;
  }

  public RequestHeaders headers() {
    return request.headers();
  }

  /** Returns the query, which has only parameters that the route accepts. */
  public Query query() {
    return query;
  }

  /**
   * Returns the authenticated caller.
   *
   * @throws IllegalStateException on a public route
   */
  public Caller caller() {
    return caller.orElseThrow(
        () -> new IllegalStateException("the caller has not been authenticated"));
  }

  /**
   * Authorizes a read now, and again before its response is sent: a share may be withdrawn while
   * the read waits for an event or a position.
   */
  public void authorizeRead(Consumer<Caller> check) {
    check.accept(caller());
    readCheck = check;
  }

  /** The check of {@link #authorizeRead}; without one, everyone passes. */
  public Consumer<Caller> readCheck() {
    return readCheck;
  }

  /** Checks the request's credentials again after a long wait, and replaces the caller. */
  public CompletableFuture<Caller> reauthenticate() {
    return authenticator.authenticate(headers()).thenApply(current -> as(current).caller());
  }

  /** Checks the request's credentials again, against the newest grants. */
  public CompletableFuture<Caller> reauthenticateLinearizably() {
    return authenticator.authenticateLinearizably(headers());
  }

  /** Replaces the caller, before an endpoint's first or repeated attempt. */
  public Exchange as(Caller withShares) {
    caller = Optional.of(withShares);
    return this;
  }

  /** The log identity the query expects. */
  public Optional<UUID> expectedIdentity() {
    return query.uuid("logIdentity");
  }

  /** Returns the log identity expected by the query or the body, rejecting a disagreement. */
  public Optional<UUID> expectedIdentity(Optional<UUID> ofBody) {
    Optional<UUID> expected = expectedIdentity();
    if (expected.isPresent() && ofBody.isPresent() && !expected.equals(ofBody)) {
      throw ProblemException.invalid(
          "logIdentity", "the query and the body specify different log identities");
    }
    return expected.or(() -> ofBody);
  }

  /** Returns a header's value, rejecting duplicates. */
  public Optional<String> header(String name) {
    List<String> all = request.headers().getAll(name);
    if (all.size() > 1) {
      throw ProblemException.invalid(
          name, "header '" + name + "' appears " + all.size() + " times");
    }
    return all.stream().findFirst().map(String::strip);
  }

  /** The body's media type. */
  public MediaType contentType() {
    return Bodies.type(request.headers());
  }

  /**
   * The body as text, which must be {@code application/json} in UTF-8.
   *
   * @throws ProblemException 415 when it is of another type
   */
  public CompletableFuture<String> json() {
    Bodies.requireJson(request.headers());
    Charset charset = contentType().charset(StandardCharsets.UTF_8);
    if (!charset.equals(StandardCharsets.UTF_8)) {
      throw new ProblemException(
          Problem.of(
              ProblemCode.UNSUPPORTED_MEDIA_TYPE,
              "the body must be in UTF-8, but Content-Type is '" + charset + "'",
              "Content-Type"));
    }
    return bytes().thenApply(Bodies::text);
  }

  /** Reads the body, enforcing the route's size limit. A repeated attempt gets it again. */
  public CompletableFuture<byte[]> bytes() {
    if (body == null) {
      body = receive();
    }
    return body;
  }

  private CompletableFuture<byte[]> receive() {
    Bodies.requirePlain(request.headers());
    long declared = request.headers().contentLength();
    long max = context.maxRequestLength();
    if (declared > max) {
      throw new ProblemException(tooLarge(max));
    }
    // Reserved until the request completes, since the parsed form is about as large as the body.
    Runnable release = bodies.take(declared >= 0 ? declared : max);
    var _ = context.log().whenComplete().thenRun(release);
    return SlowLinks.whileReceiving(context, request)
        .aggregate()
        .handle((AggregatedHttpRequest whole, Throwable failure) -> {
          if (failure == null) {
            return whole.content().array();
          }
          if (Problems.unwrap(failure) instanceof ContentTooLargeException) {
            throw new ProblemException(tooLarge(max));
          }
          throw ProblemException.invalid("", "the request body is incomplete");
        });
  }

  static Problem tooLarge(long max) {
    return Problem.of(
        ProblemCode.PAYLOAD_TOO_LARGE,
        "the request body is too large (limit " + max + " bytes)",
        Bodies.BODY);
  }
}
