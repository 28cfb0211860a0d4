package io.varve.client;

/** Error codes, as the server reports them and {@code varve --json} prints them. */
public enum ErrorCode {
  /** The request is malformed or over a limit; nothing was appended. */
  INVALID_ARGUMENT,
  /** The append id was used for other events; nothing was appended. */
  APPEND_ID_REUSED,
  /** The append id may have been used and forgotten; this attempt appended nothing. */
  FATE_UNKNOWN,
  /** A position is beyond the head, so it belongs to a different history. Nothing was appended. */
  OUT_OF_RANGE,
  /** Checking a scope exceeds the step limit; nothing was appended. */
  SCOPE_TOO_WIDE,
  /** A node or this client is shedding load; nothing was appended. */
  OVERLOADED,
  /** No node or no majority was reached in time; nothing was appended. */
  UNAVAILABLE,
  /** The append may have committed, or may commit yet. */
  OUTCOME_UNKNOWN,
  /** There is no log of that name. */
  LOG_NOT_FOUND,
  /** The log's identity is not the expected one: the cluster was restored or replaced. */
  LOG_IDENTITY_MISMATCH,
  /** A sequence number of this origin was used for a different event; nothing was appended. */
  ORIGIN_DIVERGED,
  /** The run starts after the next expected sequence number; nothing was appended. */
  SEQUENCE_GAP,
  /** The deadline passed before anything was appended. */
  DEADLINE_EXCEEDED,
  /** The server does not support the operation. */
  UNIMPLEMENTED,
  /** The client was closed. */
  CLIENT_CLOSED,
  /** The caller may not do this. */
  PERMISSION_DENIED,
  /** The caller has no valid credentials. */
  UNAUTHENTICATED,
  /** A condition did not hold. */
  CONFLICT,
  /** An internal error in Varve. */
  INTERNAL,
  /** No majority of the nodes has enough disk space; nothing was appended. */
  STORAGE_FULL,
  /** The cluster's current state does not allow the operation. */
  FAILED_PRECONDITION,
  /** There is no consumer group of that name. */
  GROUP_NOT_FOUND
}
