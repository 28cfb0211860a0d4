package io.varve.testing.processes;

import io.varve.proto.v1.Appended;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;

/** What one sending of an append came to, as the sender sees it. */
public sealed interface Attempt {

  /** It was answered: it landed, now or earlier. */
  record Landed(Appended appended) implements Attempt {}

  /** It was answered: a condition did not hold. */
  record Conflicted(Conflict conflict) implements Attempt {}

  /** It was answered: this sending appended nothing and never will. */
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

  /** It was not answered, or the answer was that nobody knows. */
  record Unknown(String why) implements Attempt {}
}
