package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StreamOptionsTest {
  private final StreamOptions defaults = StreamOptions.defaults();

  @Test
  void eachOptionCanBeSetIndividually() {
    assertThat(defaults.toBuilder().maxStreams(7).build().maxStreams()).isEqualTo(7);
    assertThat(defaults.toBuilder().maxStreamsPerClient(3).build().maxStreamsPerClient())
        .isEqualTo(3);
    assertThat(defaults.toBuilder().maxSelections(0).build().maxSelections()).isZero();
    assertThat(defaults.toBuilder().bufferBytes(8192).build().bufferBytes()).isEqualTo(8192);
    assertThat(defaults.toBuilder().streamBufferBytes(4096).build().streamBufferBytes())
        .isEqualTo(4096);
    assertThat(defaults.toBuilder().ringBytes(9).build().ringBytes()).isEqualTo(9);
    assertThat(defaults.toBuilder().readers(2).build().readers()).isEqualTo(2);
    Duration second = Duration.ofSeconds(1);
    assertThat(defaults.toBuilder().heartbeat(second).build().heartbeat()).isEqualTo(second);
    assertThat(defaults.toBuilder().recheck(second).build().recheck()).isEqualTo(second);
    assertThat(defaults.toBuilder().expiryNotice(second).build().expiryNotice()).isEqualTo(second);
    assertThat(defaults.toBuilder().checkpointPositions(5).build().checkpointPositions())
        .isEqualTo(5);
    assertThat(defaults.toBuilder().checkpointInterval(second).build().checkpointInterval())
        .isEqualTo(second);
    assertThat(defaults.toBuilder().linger(second).build().linger()).isEqualTo(second);
    assertThat(defaults.toBuilder().stallLimit(second).build().stallLimit()).isEqualTo(second);
    assertThat(defaults.toBuilder().drain(second).build().drain()).isEqualTo(second);
    assertThat(
            defaults.toBuilder().drain(second).build().toBuilder().drain(defaults.drain()).build())
        .isEqualTo(defaults);
  }

  @Test
  void invalidLimitErrorNamesOption() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> defaults.toBuilder().readers(0).build())
        .withMessage("readers must be at least 1: 0");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> defaults.toBuilder().streamBufferBytes(100).build())
        .withMessageContaining("streamBufferBytes must be at least 4096: 100");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> defaults.toBuilder().linger(Duration.ZERO).build())
        .withMessage("linger must be positive: PT0S");
  }
}
