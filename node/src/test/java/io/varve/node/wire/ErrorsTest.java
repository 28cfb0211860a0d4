package io.varve.node.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import org.junit.jupiter.api.Test;

class ErrorsTest {

  /** Older clients treat an unknown code as an internal error. */
  @Test
  void storageFullIsSentAsOverloadedWithPreciseCode() {
    Error full = Errors.of(ErrorCode.ERROR_CODE_STORAGE_FULL, "no room");

    assertThat(full.getCode()).isEqualTo(ErrorCode.ERROR_CODE_OVERLOADED);
    assertThat(full.getPreciseCode()).isEqualTo(ErrorCode.ERROR_CODE_STORAGE_FULL);
    assertThat(full.getRetryAfter().getSeconds()).isPositive();
  }
}
