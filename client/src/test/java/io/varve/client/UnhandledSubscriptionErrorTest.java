package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.varve.testing.Eventually;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** A subscription's error is logged if its listener does not override {@code onError}. */
class UnhandledSubscriptionErrorTest {

  @RegisterExtension static final RealNode NODE = new RealNode();

  @Test
  void unhandledListenerErrorIsLogged() {
    Logger logger = (Logger) LoggerFactory.getLogger(SubscriptionListener.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      NODE.client().append(NewEvent.builder("s", "T").build()).orThrow();
      Subscription subscription =
          NODE.client()
              .subscribe(
                  SubscribeOptions.builder().afterPosition(0).build(),
                  event -> {
                    throw new IllegalStateException("unheard");
                  });
      assertThat(subscription.done()).failsWithin(Eventually.TIMEOUT);
      assertThat(lines.list)
          .anyMatch(line -> line.getThrowableProxy().getMessage().equals("unheard"));
    } finally {
      logger.detachAppender(lines);
    }
  }
}
