package io.varve.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.testing.logging.LogCapture;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log of all threads")
class SharedSettingsTest {

  private static final MemberConfig N1 = new MemberConfig("n1", "a:2", "a:1");
  private static final MemberConfig N2 = new MemberConfig("n2", "b:2", "b:1");
  private static final MemberConfig N3 = new MemberConfig("n3", "c:2", "c:1");
  private static final FoundingSettings FOUNDING = FoundingSettings.defaults();

  @AutoClose private final LogCapture logged = LogCapture.ofAllThreads();
  private final SharedSettings own = settings(FOUNDING, N1, N2, N3);

  private static SharedSettings settings(FoundingSettings founding, MemberConfig... members) {
    return new SharedSettings(
        new ClusterConfig(
            members[0].id(), Path.of("d"), List.of(members), founding, RaftTuning.defaults()),
        () -> true);
  }

  private static Map<String, ProbeResponse> answer(String peer, SharedSettings settings) {
    return Map.of(peer, ProbeResponse.newBuilder().putAllSettings(settings.own()).build());
  }

  private List<String> drainLog() {
    List<String> lines = logged.lines(SharedSettings.class);
    logged.clear();
    return lines;
  }

  @Test
  void memberOrderIsIgnored() {
    own.compare(answer("n2", settings(FOUNDING, N2, N1, N3)));

    assertThat(own.differences()).isEmpty();
    assertThat(drainLog()).isEmpty();
  }

  @Test
  void mismatchIsLoggedOnceWithKeyAndBothValues() {
    MemberConfig elsewhere = new MemberConfig("n3", "x:2", "c:1");
    Map<String, ProbeResponse> answer = answer("n2", settings(FOUNDING, N2, N1, elsewhere));
    String difference = "members.n3.peerAddress is c:2 here and x:2 on n2";

    own.compare(answer);
    own.compare(answer);
    own.compare(Map.of());

    assertThat(own.differences()).containsExactly(difference);
    assertThat(drainLog())
        .containsExactly("WARN The nodes are configured differently: " + difference);
    assertThat(own.sameMembers(answer.values())).isTrue();

    own.compare(answer("n2", settings(FOUNDING, N2, N1, N3)));

    assertThat(own.differences()).isEmpty();
    assertThat(drainLog()).containsExactly("INFO n2 is configured like this node now");
  }

  @Test
  void membersConfiguredOnOnlyOneNodeAreReported() {
    MemberConfig n4 = new MemberConfig("n4", "d:2", "d:1");
    Map<String, ProbeResponse> answer = answer("n2", settings(FOUNDING, N2, N1, n4));

    own.compare(answer);

    assertThat(own.differences())
        .containsExactly("n3 is a member here and not on n2", "n4 is a member on n2 and not here");
    assertThat(own.sameMembers(answer.values())).isFalse();
  }

  @Test
  void bootstrapSettingMismatchIsReported() {
    FoundingSettings other = new FoundingSettings("default", 5, FOUNDING.scopeStepLimit());

    own.compare(answer("n2", settings(other, N2, N1, N3)));

    assertThat(own.differences())
        .containsExactly("founding.dedupWindow is 1000000 here and 5 on n2");
  }

  @Test
  void missingOrUnknownSettingsOfOtherReleasesAreIgnored() {
    ProbeResponse newer =
        ProbeResponse.newBuilder()
            .putAllSettings(own.own())
            .putSettings("limits.colours", "3")
            .removeSettings("founding.dedupWindow")
            .build();

    own.compare(Map.of("n3", newer));

    assertThat(own.differences()).isEmpty();
    assertThat(own.sameMembers(List.of(newer))).isTrue();
  }
}
