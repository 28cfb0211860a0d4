package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.logging.LogCapture;
import java.time.Clock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log of all threads")
class OpenGatewayWarningTest {
  @Test
  void openModeLogsWarning() {
    LogCapture log = LogCapture.ofAllThreads();
    try (log;
        Cluster cluster =
            new Cluster(VarveClient.builder().target(Ports.reserveAddress())::build)) {
      IdentityService service =
          new IdentityService(cluster, IdentityOptions.open(), Clock.systemUTC());
      try (service) {
        Eventually.holds(() -> !log.lines(IdentityService.class).isEmpty());
      }
    }

    assertThat(log.lines(IdentityService.class).get(0)).startsWith("WARN THIS GATEWAY IS OPEN");
  }
}
