package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log.Appender;
import org.junit.jupiter.api.Test;

/** Reads settings back the way Ratis does, where their effect would take minutes to show. */
class RaftPropsTest {

  private final RaftProperties properties =
      RaftProps.of(
          new ClusterConfig(
              "n1",
              Path.of("unused"),
              List.of(new MemberConfig("n1", "127.0.0.1:1", "127.0.0.1:2")),
              FoundingSettings.defaults(),
              RaftTuning.defaults()));

  @Test
  void appenderBackoffStaysShortDuringALongOutage() {
    RetryPolicy policy =
        RetryPolicy.parse(Appender.retryPolicy(properties), Appender.RETRY_POLICY_KEY);

    assertThat(List.of(20, 1_000, 100_000_000))
        .map(errors -> policy.handleAttemptFailure(() -> errors).getSleepTime())
        .allSatisfy(sleep -> assertThat(sleep.toLong(TimeUnit.MILLISECONDS)).isBetween(1L, 400L));
  }

  @Test
  void pauseOfAMonthDoesNotCloseTheServer() {
    assertThat(RaftServerConfigKeys.closeThreshold(properties).toLong(TimeUnit.DAYS))
        .isGreaterThan(31);
  }
}
