package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NewerEventExceptionTest {
  @ParameterizedTest
  @CsvSource({
    "'', other, false",
    "till, other, true",
    "varve-import, other, false",
    "varve-import, _varve/user:ann, true"
  })
  void importedEventIsADevicesOnlyByItsTags(String clientId, String tag, boolean fromDevice) {
    Event event =
        NewEvent.builder("a", "Unknown")
            .tag(tag)
            .build()
            .recordedAt(1, 1, Instant.EPOCH, clientId, "buffer", 1);

    assertThat(NewerEventException.ofType(event).fromDevice()).isEqualTo(fromDevice);
  }
}
