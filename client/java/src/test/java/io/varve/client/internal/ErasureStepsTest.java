package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Erasures;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import org.junit.jupiter.api.Test;

class ErasureStepsTest {
  @Test
  void reportIncludesErasuresOfAttemptWithLostResponse() {
    EraseResponse planned =
        EraseResponse.newBuilder()
            .setErased(2)
            .addRelatedLogs("copy")
            .setMayMatchExpired(true)
            .setCoversExpired(true)
            .build();
    EraseResponse retried = EraseResponse.newBuilder().addBlockedGroups("group").build();
    ErasureSteps steps =
        new ErasureSteps(
            EraseRequest.getDefaultInstance(), request -> request.getDryRun() ? planned : retried);
    steps.add(1, "s", 0);

    steps.flush();

    assertThat(steps.report().events()).isEqualTo(2);
    assertThat(steps.report().expired()).isEqualTo(Erasures.Expired.UNIDENTIFIED);
    assertThat(steps.report().relatedLogs()).containsExactly("copy");
    assertThat(steps.report().blockedGroups()).containsExactly("group");
  }
}
