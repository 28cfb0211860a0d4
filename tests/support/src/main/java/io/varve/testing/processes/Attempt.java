package io.varve.testing.processes;

import io.varve.proto.v1.Appended;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;

/** The outcome of one append attempt, as the client sees it. */
public sealed interface Attempt {

  /** The append committed, in this attempt or an earlier one. */
  record Committed(Appended appended) implements Attempt {}

  /** A condition did not hold. */
  record Conflicted(Conflict conflict) implements Attempt {}

  /** The node rejected this attempt, which will never append anything. */
  record NotAppended(Error error) implements Attempt {
    public NotAppended(ErrorCode code, String message) {
      this(Error.newBuilder().setCode(code).setMessage(message).build());
    }

    public ErrorCode code() {
      return error.getPreciseCode() == ErrorCode.ERROR_CODE_UNSPECIFIED
          ? error.getCode()
          : error.getPreciseCode();
    }
  }

  /** There was no response, or the node reported an unknown outcome. */
  record Unknown(String why) implements Attempt {}
}
