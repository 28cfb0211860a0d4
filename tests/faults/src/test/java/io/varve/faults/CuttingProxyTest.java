package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.BuggyLog.Bug;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.CuttingProxy;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeConnection.Sent;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CuttingProxyTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final BuggyLog log = new BuggyLog(Bug.NONE);
  private final CuttingProxy proxy = new CuttingProxy(0, log.port());
  private final NodeConnection through = new NodeConnection(proxy.port());
  private final NodeConnection direct = new NodeConnection(log.port());

  @AfterEach
  void close() {
    through.close();
    direct.close();
    proxy.close();
    log.close();
  }

  @Test
  void forwardsBothWays() {
    assertThat(through.append(Caller.append("a", "s", 0, 0), LIMIT))
        .isInstanceOf(Attempt.Committed.class);
    assertThat(proxy.connections()).isEqualTo(1);
    assertThat(proxy.requestBytes()).isPositive();
    assertThat(proxy.replyBytes()).isPositive();
    assertThat(proxy.swallowedBytes()).isZero();
  }

  @Test
  void dropsReplyAfterDeliveringRequest() {
    assertThat(through.head(LIMIT)).isZero();
    proxy.swallowReplies();
    Sent sent = through.send(Caller.append("a", "s", 0, 0), LIMIT);
    Eventually.holds("the append to land", LIMIT, () -> direct.head(LIMIT) == 1);
    Eventually.holds("its reply to be swallowed", LIMIT, () -> proxy.swallowedBytes() > 0);
    proxy.cut();
    assertThat(sent.outcome()).isInstanceOf(Attempt.Unknown.class);
    assertThat(proxy.cutConnections()).isEqualTo(1);
    proxy.forward();
    through.reconnectSoon();
    Eventually.holds(
        "the way to be open again",
        LIMIT,
        () -> through.tryHead(LIMIT).filter(h -> h == 1).isPresent());
  }

  @Test
  void resetsConnectionMidRequest() {
    assertThat(through.head(LIMIT)).isZero();
    proxy.cutAfterRequestBytes(50);
    assertThat(through.append(Caller.append("a", "s", 0, 10_000), LIMIT))
        .isInstanceOf(Attempt.Unknown.class);
    assertThat(proxy.cutConnections()).isEqualTo(1);
    assertThat(direct.head(LIMIT)).isZero();
  }

  @Test
  void deliversStalledRequestAfterResume() {
    assertThat(through.head(LIMIT)).isZero();
    proxy.stall();
    Sent sent = through.send(Caller.append("a", "s", 0, 0), LIMIT);
    assertThat(through.tryHead(Duration.ofMillis(300))).isEmpty();
    assertThat(direct.head(LIMIT)).isZero();
    proxy.forward();
    assertThat(sent.outcome()).isInstanceOf(Attempt.Committed.class);
  }

  @Test
  void blackholeDropsRequestsOfOpenConnectionsOnly() {
    assertThat(through.head(LIMIT)).isZero();
    assertThat(proxy.blackhole()).isOne();

    assertThat(through.append(Caller.append("a", "s", 0, 0), Duration.ofMillis(300)))
        .isInstanceOf(Attempt.Unknown.class);
    try (NodeConnection fresh = new NodeConnection(proxy.port())) {
      assertThat(fresh.head(LIMIT)).isZero();
    }
    assertThat(proxy.cutConnections()).isZero();
  }

  @Test
  void refusesNewConnections() {
    proxy.refuse();
    assertThat(through.append(Caller.append("a", "s", 0, 0), LIMIT))
        .isInstanceOf(Attempt.Unknown.class);
    assertThat(direct.head(LIMIT)).isZero();
  }
}
