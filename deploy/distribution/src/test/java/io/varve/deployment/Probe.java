package io.varve.deployment;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** An HTTP probe of a container, with the kubelet's defaults. */
final class Probe {
  /** The kubelet checks no certificate. */
  private static final ClientFactory CONNECTIONS = ClientFactory.insecure();

  private final WebClient client;
  private final String path;
  private final Duration period;
  private final int threshold;
  private Instant due = Instant.MIN;
  private int failures;
  private boolean passed;

  Probe(Fields probe, String address, Map<String, Integer> ports) {
    String scheme = probe.text("httpGet/scheme").equals("HTTPS") ? "h1" : "h1c";
    client =
        WebClient.builder(scheme + "://" + address + ":" + ports.get(probe.text("httpGet/port")))
            .factory(CONNECTIONS)
            .responseTimeout(Duration.ofSeconds(probe.take("timeoutSeconds").asInt(1)))
            .build();
    path = probe.text("httpGet/path");
    period = Duration.ofSeconds(probe.take("periodSeconds").asInt(10));
    threshold = probe.take("failureThreshold").asInt(3);
  }

  /** Asks if it is time to; says whether it has passed, and has not failed too often since. */
  boolean holds() {
    if (Instant.now().isAfter(due)) {
      due = Instant.now().plus(period);
      boolean well =
          client
              .get(path)
              .aggregate()
              .handle((answer, failure) -> failure == null && answer.status().isSuccess())
              .join();
      failures = well ? 0 : failures + 1;
      passed |= well;
    }
    return passed && !hasFailed();
  }

  boolean hasFailed() {
    return failures >= threshold;
  }
}
