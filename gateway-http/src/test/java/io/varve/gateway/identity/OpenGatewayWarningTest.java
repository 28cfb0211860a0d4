package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.time.Clock;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("reads what the process logs")
class OpenGatewayWarningTest {
  @Test
  void openModeLogsWarning() {
    Logger logger = (Logger) LoggerFactory.getLogger(IdentityService.class);
    CopyOnWriteArrayList<ILoggingEvent> logged = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            logged.add(event);
          }
        };
    appender.start();
    logger.addAppender(appender);
    try (Cluster cluster =
        new Cluster(VarveClient.builder().target(Ports.reserveAddress())::build)) {
      IdentityService service =
          new IdentityService(cluster, IdentityOptions.open(), Clock.systemUTC());
      try (service) {
        Eventually.holds(() -> !logged.isEmpty());
      }
    } finally {
      logger.detachAppender(appender);
    }

    assertThat(logged.get(0).getLevel()).isEqualTo(Level.WARN);
    assertThat(logged.get(0).getFormattedMessage()).contains("THIS GATEWAY IS OPEN");
  }
}
