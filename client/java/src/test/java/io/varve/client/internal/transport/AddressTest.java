package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.varve.client.VarveClient;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {
  @ParameterizedTest
  @ValueSource(strings = {"node-1.varve.svc.:4520", "127.0.0.1:1", "[::1]:1", "[fe80::1%eth0]:1"})
  void acceptsNamesAndIpAddresses(String text) {
    assertThat(Address.parse(text)).hasToString(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"event_store:4520", "dev=127.0.0.1:4520", "my node:4520"})
  void hostThatGrpcRefusesFailsTheBuild(String target) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> VarveClient.builder().target(target).build())
        .withMessageContainingAll("a target's host", target);
  }
}
