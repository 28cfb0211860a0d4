package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.records.CommandFactory;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.Expire;
import io.varve.proto.replicated.v1.Stamped;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.Verdict;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** One group on a {@link SimulatedLeader}. */
abstract class CoordinatorFixture {
  static final GroupName NAME = GroupName.newBuilder().setName("g").build();
  static final GroupName TENANTS = NAME.toBuilder().setLogPrefix("t-").build();

  @TempDir Path directory;
  SimulatedLeader.World world;
  SimulatedLeader node;
  GroupName name = NAME;

  @BeforeEach
  void start() {
    world = new SimulatedLeader.World(directory);
    node = new SimulatedLeader(world);
  }

  @AfterEach
  void stop() {
    world.close();
  }

  void create(UnaryOperator<Group.Builder> settings) {
    node.changes.create(
        CreateGroupRequest.newBuilder()
            .setGroup(settings.apply(Group.newBuilder().setName(name)))
            .build());
  }

  void append(String... sources) {
    Stream.of(sources).forEach(source -> world.append("", source, "T"));
  }

  SimulatedLeader.Call join(int credit, int batchEvents) {
    return node.join(
        Join.newBuilder().setGroup(name).setConsumer("c").setBatchEvents(batchEvents).build(),
        log -> true,
        credit);
  }

  ConsumeResponse poll(SimulatedLeader.Call call) {
    node.settle();
    return call.drain();
  }

  Delivery only(SimulatedLeader.Call call) {
    List<Delivery> deliveries = poll(call).getDeliveriesList();
    assertThat(deliveries).hasSize(1);
    return deliveries.get(0);
  }

  static List<String> events(List<Delivery> deliveries) {
    return deliveries.stream()
        .flatMap(one -> one.getEventsList().stream())
        .map(event -> event.getSource() + event.getVersion())
        .toList();
  }

  static Answer answer(Delivery delivery, Verdict verdict) {
    return Answer.newBuilder().setDelivery(delivery.getNumber()).setVerdict(verdict).build();
  }

  static Answer acknowledge(Delivery delivery) {
    return answer(delivery, Verdict.VERDICT_ACKNOWLEDGE);
  }

  void pass(long millis) {
    world.nanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  GroupRecords records() {
    return GroupRecords.of(world.core.logs()).orElseThrow();
  }

  DescribeGroupResponse.Builder describe() {
    GroupKey key = GroupKey.of(name);
    return Backlog.of(
        records(),
        records().find(key).orElseThrow(),
        GroupTarget.whole(key),
        0,
        Duration.ofHours(1));
  }

  /** Acknowledges deliveries until there are no more, and returns their events. */
  List<RecordedEvent> drain(SimulatedLeader.Call call) {
    List<RecordedEvent> events = new ArrayList<>();
    for (List<Delivery> some = poll(call).getDeliveriesList();
        !some.isEmpty();
        some = poll(call).getDeliveriesList()) {
      some.forEach(one -> events.addAll(one.getEventsList()));
      call.send(
          some.size(), some.stream().map(CoordinatorFixture::acknowledge).toArray(Answer[]::new));
    }
    return events;
  }

  SimulatedLeader.Call rejoin(int credit, Delivery... claims) {
    Join.Builder join = Join.newBuilder().setGroup(name).setBatchEvents(9).setResumable(true);
    for (Delivery one : claims) {
      join.addClaims(SimulatedLeader.claim(one));
    }
    return node.join(join.build(), log -> true, credit);
  }

  /** Refuses the pending deliveries, and returns their events. */
  List<String> refuseAll(SimulatedLeader.Call call) {
    List<Delivery> some = poll(call).getDeliveriesList();
    some.forEach(one ->
        call.send(1, answer(one, Verdict.VERDICT_REFUSE).toBuilder().setError("down").build()));
    node.settle();
    return events(some);
  }

  void erase(String log, long position) {
    world.apply(
        Command.newBuilder()
            .setErase(
                Erase.newBuilder()
                    .setLog(log)
                    .addPositions(position)
                    .setStamped(Stamped.newBuilder().setSaltSeed(CommandFactory.seed()))));
  }

  void expire(String log, Long... positions) {
    world.apply(
        Command.newBuilder()
            .setExpire(
                Expire.newBuilder()
                    .setLog(log)
                    .addAllStretches(world.log(log).stretches(List.of(positions), 1 << 20))));
  }

  GroupTarget whole() {
    return GroupTarget.whole(GroupKey.of(name));
  }
}
