package io.varve.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RepeatedLinesTest {

  private static final String FAILED = "{}: Follower failed (errorCount={}); retry. (Repeated {})";

  private final LoggerContext context = new LoggerContext();
  private final Logger ratis = context.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender");
  private final ListAppender<ILoggingEvent> written = new ListAppender<>();
  private long nanos = Long.MAX_VALUE - 1;
  private final RepeatedLines filter = new RepeatedLines(() -> nanos);

  @BeforeEach
  void log() {
    written.setContext(context);
    written.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(written);
    context.addTurboFilter(filter);
  }

  private List<String> written() {
    List<String> lines = written.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    written.list.clear();
    return lines;
  }

  @Test
  void linesThatDifferInNumbersAreWrittenOnceInTenMinutes() {
    for (int i = 0; i < 1_000; i++) {
      ratis.warn(FAILED, "n1->n2", i, i * 0.5);
    }
    assertThat(written())
        .containsExactly("n1->n2: Follower failed (errorCount=0); retry. (Repeated 0.0)");

    nanos += RepeatedLines.ONCE_IN.toNanos();
    ratis.warn(FAILED, "n1->n2", 1_000, 5);
    ratis.warn(FAILED, "n1->n2", 1_001, 5);

    assertThat(written())
        .containsExactly(
            "suppressed 999 lines like the next one",
            "n1->n2: Follower failed (errorCount=1000); retry. (Repeated 5)");
  }

  @Test
  void linesAboutDifferentMembersAreNotSuppressed() {
    ratis.warn(FAILED, "n1->n2", 1, 1);
    ratis.warn(FAILED, "n1->n3", 1, 1);
    ratis.warn(FAILED, "node-1->node-2", 1, 1);
    ratis.warn(FAILED, "node-1->node-3", 1, 1);

    assertThat(written()).hasSize(4);
  }

  @Test
  void rejectedMessagesAreLoggedOnce() throws Exception {
    Logger grpc =
        context.getLogger(Class.forName("io.grpc.netty.shaded.io.grpc.netty.NettyServerStream"));
    for (int i = 0; i < 3; i++) {
      grpc.warn("Exception processing message", new IllegalStateException());
    }

    assertThat(written()).hasSize(1);
  }

  @Test
  void errorsAndOtherLoggersAlwaysPass() {
    Logger ours = context.getLogger("io.varve.node.VarveNode");
    for (int i = 0; i < 3; i++) {
      ratis.error("The log cannot be written");
      ratis.info("electing");
      ours.warn("The disk has no room");
    }

    assertThat(written()).hasSize(9);
  }

  @Test
  void filterDoesNotOverrideLoggerLevel() {
    ratis.setLevel(Level.ERROR);

    assertThat(filter.decide(null, ratis, Level.WARN, "x", null, null))
        .isEqualTo(FilterReply.NEUTRAL);
    ratis.warn("x");

    assertThat(written()).isEmpty();
  }

  @Test
  void remembersABoundedNumberOfKinds() {
    ratis.warn("the first");
    for (int i = 0; i < RepeatedLines.MAX_KINDS; i++) {
      ratis.warn("kind" + i);
    }
    written();

    ratis.warn("the first");
    ratis.warn("the first");

    assertThat(written()).containsExactly("the first");
  }
}
