package io.varve.gateway.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpResponseException;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import org.jspecify.annotations.Nullable;

/** Renders errors raised by the server itself, outside any route, as problem details. */
final class ErrorResponses implements ServerErrorHandler {
  @Override
  public HttpResponse onServiceException(ServiceRequestContext context, Throwable failure) {
    Throwable cause = Problems.unwrap(failure);
    if (cause instanceof HttpResponseException answer) {
      return answer.httpResponse();
    }
    if (cause instanceof HttpStatusException status) {
      return problem(status.httpStatus(), "").toResponse();
    }
    if (cause instanceof ContentTooLargeException) {
      return Exchange.tooLarge(context.maxRequestLength()).toResponse();
    }
    if (cause instanceof RequestTimeoutException) {
      return Problem.of(
              ProblemCode.DEADLINE_EXCEEDED,
              "the request was not fully received and answered within "
                  + context.requestTimeoutMillis()
                  + " ms")
          .toResponse()
          // Close the connection rather than wait for the rest of a slow body.
          .mapHeaders(
              headers -> headers.toBuilder().set(HttpHeaderNames.CONNECTION, "close").build());
    }
    return Problems.of(cause).toResponse();
  }

  @Override
  public AggregatedHttpResponse onProtocolViolation(
      ServiceConfig config,
      @Nullable RequestHeaders headers,
      HttpStatus status,
      @Nullable String description,
      @Nullable Throwable cause) {
    return problem(status, description == null ? "" : description).aggregated();
  }

  @Override
  public AggregatedHttpResponse renderStatus(
      @Nullable ServiceRequestContext context,
      ServiceConfig config,
      @Nullable RequestHeaders headers,
      HttpStatus status,
      @Nullable String description,
      @Nullable Throwable cause) {
    return problem(status, description == null ? "" : description).aggregated();
  }

  /** Converts a bare HTTP status to a problem. */
  private static Problem problem(HttpStatus status, String description) {
    if (status.code() == 404) {
      return Problem.nothingHere();
    }
    ProblemCode code =
        switch (status.code()) {
          case 401 -> ProblemCode.UNAUTHENTICATED;
          case 403 -> ProblemCode.PERMISSION_DENIED;
          case 405 -> ProblemCode.METHOD_NOT_ALLOWED;
          case 413 -> ProblemCode.PAYLOAD_TOO_LARGE;
          case 415 -> ProblemCode.UNSUPPORTED_MEDIA_TYPE;
          case 429 -> ProblemCode.OVERLOADED;
          case 501 -> ProblemCode.UNIMPLEMENTED;
          case 503 -> ProblemCode.UNAVAILABLE;
          default -> status.code() < 500 ? ProblemCode.INVALID_ARGUMENT : ProblemCode.INTERNAL;
        };
    String detail =
        switch (status.code()) {
          case 413 -> "the request body is too large";
          case 414 -> "the URL is too long";
          case 431 -> "the request headers are too large";
          default ->
              description.isEmpty() || status.code() >= 500 ? status.reasonPhrase() : description;
        };
    return Problem.of(status, code, detail, status.code() == 413 ? "body" : "");
  }
}
