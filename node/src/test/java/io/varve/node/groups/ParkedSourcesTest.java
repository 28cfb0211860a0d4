package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.Intents;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredGroups;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how parked sources resume. */
class ParkedSourcesTest extends CoordinatorFixture {

  @Test
  void retryParkedRecoversStalledGroupInOrder() {
    create(group -> {
      group.getRetryParkedBuilder().setSeconds(300);
      return group.setAttempts(1).setMaxBehind(2);
    });
    append("a", "b", "c", "a", "b", "c");
    SimulatedLeader.Call call = join(9, 9);
    for (int retry = 0; retry < 12; retry++) {
      assertThat(refuseAll(call)).containsExactlyInAnyOrder("a1", "b1");
      assertThat(describe().getStalledLogsList()).containsExactly("default");
      if (retry == 5) {
        node = new SimulatedLeader(world);
        call = join(9, 9);
      }
      pass(299_999);
      assertThat(refuseAll(call)).isEmpty();
      pass(1);
    }
    assertThat(drain(call))
        .extracting(event -> event.getSource() + event.getVersion())
        .hasSize(6)
        .containsSubsequence("a1", "a2")
        .containsSubsequence("b1", "b2")
        .containsSubsequence("c1", "c2");
    assertThat(describe().getCheckpoint()).isEqualTo(6);

    create(group -> group.setAttempts(1).setMaxBehind(2));
    assertThat(describe().getGroup().getRetryParked().getSeconds())
        .as("a plain create leaves it")
        .isEqualTo(300);
  }

  @ParameterizedTest
  @CsvSource({"default, 0", "default, 60000", "t-a, 0", "t-a, 60000"})
  void parkedSourceResumesOncePerErasureOrExpiry(String log, long idleMillis) {
    world.create("t-a");
    name = NAME.toBuilder().setLog(log).build();
    create(group -> group.setAttempts(1));
    world.append(log, "a", "T");
    SimulatedLeader.Call call = join(9, 1);
    assertThat(refuseAll(call)).containsExactly("a1");
    for (Runnable removal : List.<Runnable>of(() -> erase(log, 1), () -> expire(log, 1L))) {
      pass(idleMillis);
      node.settle();
      removal.run();
      assertThat(describe().getParkedSources()).isZero();
      assertThat(refuseAll(call)).containsExactly("a1");
      assertThat(refuseAll(call)).isEmpty();
      assertThat(describe().getParkedSources()).isOne();
    }
  }

  @Test
  void erasureReportsGroupsThatBlockItsNotice() {
    create(group -> group.setAttempts(1));
    append("a", "a");
    refuseAll(join(9, 1));
    append("b");
    assertThat(blockedByErasing(3)).isEmpty();
    assertThat(blockedByErasing(2)).containsExactly("g");
    assertThat(blockedByErasing(1)).isEmpty();
  }

  private List<String> blockedByErasing(long position) {
    erase("", position);
    return BlockedNotices.groups(
            records(), EraseRequest.newBuilder().addPositions(position).build())
        .toList();
  }

  @Test
  void skipCoversUnreadEventsButStopsAtNotice() {
    create(group -> group.setAttempts(1).setMaxBehind(1));
    append("a", "b", "a", "a");
    refuseAll(join(9, 1));
    erase("", 3);
    append("a");
    assertThat(node.changes.skip(whole(), "a", 99).getUpToVersion()).isEqualTo(3);
    assertThat(describe().getWaiting()).isEqualTo(3);
    node = new SimulatedLeader(world);
    assertThat(drain(join(9, 1)))
        .extracting(event -> event.getSource() + event.getVersion())
        .containsExactly("b1", "a4", "a5");
  }

  @Test
  void backlogStillReportsAgeAfterOldestEventsExpire() {
    create(group -> group);
    append("a", "a", "a");
    expire("", 1L);
    assertThat(describe().hasOldest()).isTrue();

    refuseAll(join(9, 1));
    expire("", 2L);
    assertThat(describe().hasOldest()).isTrue();
  }

  @Test
  void skipStillAppliesAfterItsLastEventExpires() {
    create(group -> group.setAttempts(1).setMaxBehind(1));
    append("a", "b", "a", "a");
    refuseAll(join(9, 1));
    node.changes.skip(whole(), "a", 3);
    expire("", 4L);
    node = new SimulatedLeader(world);

    assertThat(drain(join(9, 1))).map(RecordedEvent::getSource).contains("b").doesNotContain("a");
  }

  @Test
  void skipBeyondSourceLimitReportsVersionReached() {
    create(group -> group.setAttempts(1).setMaxBehind(1));
    append("a", "b", "a");
    GroupProgress.Builder full = GroupProgress.newBuilder().setWhole(true);
    LongStream.range(0, SkippedAhead.MAX_SOURCES).forEach(hash -> full.putSkipped(hash, 3));
    node.coordinator
        .journal()
        .commit(
            List.of(
                GroupRecords.progressed(
                    StoredGroups.progressPrefix(describe().getGroup()) + "default", full.build())));
    refuseAll(join(9, 1));

    assertThat(node.changes.skip(whole(), "a", 2).getUpToVersion()).isOne();
  }

  @Test
  void verdictOfSkippedIntentKeepsUserTag() {
    String source = Intents.SOURCES + "device";
    create(group ->
        group
            .setAttempts(1)
            .setFilter(Filter.newBuilder().addAnyOf(FilterItem.newBuilder().setSource(source))));
    world.append(
        "",
        Append.newBuilder()
            .addEvents(
                NewEvent.newBuilder()
                    .setSource(source)
                    .setType("T")
                    .addTags("other")
                    .addTags(Intents.USER_TAG + "ada")));
    refuseAll(join(1, 1));
    node.changes.skip(whole(), source, 1);
    assertThat(((StoredEvent) world.log("").event(2)).tags())
        .containsExactly(Intents.USER_TAG + "ada");
  }
}
