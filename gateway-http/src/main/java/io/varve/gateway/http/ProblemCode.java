package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpStatus;

/** The HTTP API's error codes, each with a status and a title. */
public enum ProblemCode {
  /** The request is malformed or over a limit. */
  INVALID_ARGUMENT(400, "The request is not valid"),
  /** A position above the head: it comes from another history. */
  OUT_OF_RANGE(400, "The position is above the head"),
  /** The token is missing, invalid or expired. */
  UNAUTHENTICATED(401, "Authentication required"),
  /** The challenge was already used, has expired, or was issued elsewhere. */
  CHALLENGE_REFUSED(401, "The challenge cannot be used"),
  /** The caller may not do this. */
  PERMISSION_DENIED(403, "Not allowed"),
  /** The key is not known here and may not register itself. */
  CLIENT_UNKNOWN(403, "The client is not registered"),
  /** The key was revoked. */
  CLIENT_REVOKED(403, "The client was revoked"),
  /** There is nothing at this address. */
  NOT_FOUND(404, "Not found"),
  /** There is no log of that name. */
  LOG_NOT_FOUND(404, "There is no such log"),
  GROUP_NOT_FOUND(404, "There is no such group"),
  /** The path does not support this method. */
  METHOD_NOT_ALLOWED(405, "The method is not allowed"),
  /** The log identity differs from the expected one: the cluster was restored or replaced. */
  LOG_IDENTITY_MISMATCH(409, "Log identity mismatch"),
  /** The buffer already used this sequence number for a different event. */
  ORIGIN_DIVERGED(409, "The buffer has diverged from the log"),
  /** Sequence numbers are missing before this run. */
  SEQUENCE_GAP(409, "Sequence numbers are missing"),
  /** The idempotency key is too old to check for earlier use. */
  FATE_UNKNOWN(409, "The idempotency key is too old to check"),
  /** The cluster's state forbids the request, such as changing a registered schema. */
  FAILED_PRECONDITION(409, "The cluster's state does not allow this"),
  /** Requested events have expired, and the request did not set {@code missing=true}. */
  EVENTS_MISSING(410, "Events have expired"),
  /** A condition did not hold. */
  CONFLICT(412, "A condition did not hold"),
  /** The body or an event is larger than the limit. */
  PAYLOAD_TOO_LARGE(413, "Too large"),
  /** The body is compressed or has an unsupported media type. */
  UNSUPPORTED_MEDIA_TYPE(415, "The media type is not supported"),
  /** The idempotency key was used for other events. */
  APPEND_ID_REUSED(422, "The idempotency key was used for other events"),
  /** Evaluating a concurrency scope exceeds the step limit. */
  SCOPE_TOO_WIDE(422, "The scope is too wide"),
  /** The gateway or cluster is shedding load; retry later. */
  OVERLOADED(429, "Too many requests"),
  /** No majority was reached in time; certainly nothing was appended. */
  UNAVAILABLE(503, "The cluster cannot be reached"),
  /**
   * The log is in a cluster that this gateway cannot use. At 503, devices keep their events and try
   * other gateways.
   */
  LOG_MOVED(503, "The log has moved to another cluster"),
  /** The append may have committed or may still commit. Retry with the same key, or look it up. */
  OUTCOME_UNKNOWN(504, "The outcome is unknown"),
  /** The deadline passed before anything was appended. */
  DEADLINE_EXCEEDED(504, "The request timed out"),
  /** Too few nodes have disk space for a majority; nothing was appended. */
  STORAGE_FULL(507, "The cluster is out of disk space"),
  /** The operation is not supported. */
  UNIMPLEMENTED(501, "Not supported"),
  /** An internal error. */
  INTERNAL(500, "Internal gateway error");

  private final int status;
  private final String title;

  ProblemCode(int status, String title) {
    this.status = status;
    this.title = title;
  }

  /** Returns the default HTTP status. */
  public HttpStatus status() {
    return HttpStatus.valueOf(status);
  }

  /** Returns a short, fixed, human-readable title. */
  public String title() {
    return title;
  }
}
