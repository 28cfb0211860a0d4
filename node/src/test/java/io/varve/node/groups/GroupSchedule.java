package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.node.membership.Replicator;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.Verdict;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.StoredGroups;
import io.varve.testing.GroupChecker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One seeded run with leader changes and consumers that crash, hang, refuse or ack late. */
final class GroupSchedule {
  /** Seeded bugs that the checker must detect. */
  enum Bug {
    NONE,
    /** A progress record omits a source that is behind. */
    FORGETS_A_SOURCE,
    /** A progress record marks a source's pending events as done. */
    PASSES_AN_EVENT,
    /** A write is acknowledged, but its progress is lost. */
    LOSES_PROGRESS,
    /** A former leader's writes commit. */
    NO_FENCE,
    /** Reactions have no mark. */
    NO_MARK
  }

  private static final int STEPS = 500;
  private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final SimulatedLeader.World world;
  private final Random random;
  private final Bug bug;
  private final GroupName group;
  private final List<String> logs;
  private final String reactionLog;
  private final List<SimulatedLeader> nodes = new ArrayList<>();
  private final List<Consumer> consumers = new ArrayList<>();
  private final List<GroupChecker.Item> matching = new ArrayList<>();
  private final List<GroupChecker.Item> reactions = new ArrayList<>();

  /** Writes with an unknown outcome that may still commit. */
  private final Deque<Command.Builder> delayedWrites = new ArrayDeque<>();

  final GroupChecker checker = new GroupChecker();
  private final List<String> findings = new ArrayList<>();
  private final Set<Long> numbers = new HashSet<>();
  private SimulatedLeader leader;
  private boolean calm = true;

  GroupSchedule(SimulatedLeader.World world, long seed, Bug bug) {
    this.world = world;
    this.random = new Random(seed);
    this.bug = bug;
    String prefix = "run" + world.core.appliedIndex() + "-";
    this.group = GroupName.newBuilder().setName("g").setLogPrefix(prefix).build();
    this.logs = List.of(prefix + "a", prefix + "b");
    this.reactionLog = "out-" + prefix;
    world.create(logs.get(0), logs.get(1), reactionLog);
    for (int i = 0; i < 3; i++) {
      SimulatedLeader node = new SimulatedLeader(world);
      node.believesItLeads = i == 0;
      node.raft = command -> replicate(node, command);
      nodes.add(node);
      consumers.add(new Consumer());
    }
    this.leader = nodes.get(0);
  }

  /** Runs the simulation and returns the violations found. */
  List<String> run() {
    CreateGroupRequest.Builder create = CreateGroupRequest.newBuilder();
    Group.Builder settings =
        create
            .getGroupBuilder()
            .setName(group)
            .setAttempts(1 + random.nextInt(4))
            .setMaxBehind(1 + random.nextInt(8));
    settings.getTimeToAnswerBuilder().setSeconds(1);
    settings.getBackoffBuilder().setNanos(random.nextInt(500_000_000));
    settings.getFilterBuilder().addAnyOfBuilder().addTypes("Matching");
    leader.changes.create(create.build());

    calm = false;
    for (int step = 0; step < STEPS; step++) {
      step();
    }
    calm = true;
    nodes.forEach(node -> node.believesItLeads = node == leader);
    for (int step = 0; waiting() > 0; step++) {
      assertThat(step).as("steps until the group has caught up").isLessThan(2_000);
      resume();
      consumers.forEach(Consumer::act);
      nodes.forEach(SimulatedLeader::settle);
      world.nanos += ANSWER_NANOS / 10;
    }
    leader.changes.delete(GroupKey.of(group));
    findings.addAll(checker.findings(matching, reactions));
    return findings;
  }

  private long waiting() {
    GroupRecords records = GroupRecords.of(world.core.logs()).orElseThrow();
    GroupKey key = GroupKey.of(group);
    DescribeGroupResponse.Builder backlog =
        Backlog.of(
            records,
            records.find(key).orElseThrow(),
            GroupTarget.whole(key),
            0,
            Duration.ofHours(1));
    return backlog.getWaiting() + backlog.getParkedEvents();
  }

  private void step() {
    int what = random.nextInt(100);
    if (what < 20) {
      String log = any(logs);
      String source = "s" + random.nextInt(5);
      boolean matches = random.nextInt(4) > 0;
      long version =
          world.append(log, source, matches ? "Matching" : "Other").versions().get(0).version();
      if (matches) {
        matching.add(new GroupChecker.Item(log + "/" + source, version));
      }
    } else if (what < 60) {
      any(consumers).act();
    } else if (what < 88) {
      SimulatedLeader node = random.nextInt(3) == 0 ? any(nodes) : leader;
      node.attempt(node.coordinator::round);
    } else if (what < 93) {
      world.nanos += random.nextLong(ANSWER_NANOS);
    } else if (what < 95) {
      // The former leader may not notice for a while, and may even be reelected first.
      leader.believesItLeads = random.nextInt(4) > 0;
      leader = any(nodes);
      leader.believesItLeads = true;
    } else if (what < 97) {
      resume();
    } else if (!delayedWrites.isEmpty()) {
      world.apply(delayedWrites.remove());
    }
  }

  private void resume() {
    leader.attempt(
        () -> leader.changes.resume(GroupTarget.whole(GroupKey.of(group)), Optional.empty()));
  }

  private List<AppendOutcome> replicate(SimulatedLeader node, Command.Builder command) {
    int fate = calm ? 100 : random.nextInt(100);
    if (bug == Bug.NO_FENCE && command.hasAppendBatch()) {
      command.getAppendBatchBuilder().getAppendsBuilder(0).clearConditions();
    }
    if (node == leader && fate >= 3) {
      return fate < 20 && command.hasAppendBatch() ? applyWithBug(command) : world.apply(command);
    }
    if (node == leader && fate == 0) {
      world.apply(command);
    } else if (node == leader && fate == 1) {
      delayedWrites.add(command);
    }
    throw new Replicator.OutcomeUnknownException("no answer", new TimeoutException());
  }

  private List<AppendOutcome> applyWithBug(Command.Builder command) {
    NewEvent.Builder event =
        command.getAppendBatchBuilder().getAppendsBuilder(0).getEventsBuilder(0);
    if (!event.getSource().startsWith(StoredGroups.PROGRESS)) {
      return world.apply(command);
    }
    try {
      GroupProgress.Builder record = GroupProgress.parseFrom(event.getData()).toBuilder();
      if (bug == Bug.LOSES_PROGRESS) {
        record = GroupProgress.newBuilder().setWhole(true);
      } else if (bug == Bug.FORGETS_A_SOURCE && record.getBehindCount() > 0) {
        record.removeBehind(0);
      } else if (bug == Bug.PASSES_AN_EVENT) {
        record.getBehindBuilderList().forEach(source -> source.setNext(source.getLast()));
      }
      event.setData(record.build().toByteString());
      return world.apply(command);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private <T> T any(List<T> some) {
    return some.get(random.nextInt(some.size()));
  }

  private final class Consumer {
    /** Includes deliveries of ended calls, because a handler does not notice the end at once. */
    private final List<Delivery> openDeliveries = new ArrayList<>();

    private SimulatedLeader.@Nullable Call call;

    void act() {
      if (call != null) {
        receive(call.drain());
      }
      int what = calm ? 100 : random.nextInt(100);
      if (call == null || call.ended) {
        SimulatedLeader node = what < 30 ? any(nodes) : leader;
        Join.Builder join =
            Join.newBuilder()
                .setGroup(group)
                .setBatchEvents(1 + random.nextInt(4))
                .setResumable(random.nextInt(4) > 0);
        if (join.getResumable()) {
          openDeliveries.forEach(one -> join.addClaims(SimulatedLeader.claim(one)));
        }
        call = node.join(join.build(), log -> true, 1 + random.nextInt(4));
      } else if (what < 3) {
        call.node.coordinator.lose(call.worker);
        call = null;
        if (what > 0) {
          openDeliveries.clear();
        }
      } else if (what < 5) {
        call.node.coordinator.leave(call.worker);
        call.node.attempt(call.node.coordinator::round);
      } else if (!openDeliveries.isEmpty()) {
        handle(openDeliveries.remove(random.nextInt(openDeliveries.size())), what);
      }
    }

    private void receive(ConsumeResponse response) {
      response.getConfirmedList().forEach(checker::confirmed);
      for (Delivery delivery : response.getDeliveriesList()) {
        if (!numbers.add(delivery.getNumber())) {
          findings.add("number used again: " + delivery.getNumber());
        }
        delivery
            .getEventsList()
            .forEach(event -> checker.delivered(delivery.getNumber(), item(delivery, event)));
        openDeliveries.add(delivery);
      }
    }

    private void handle(Delivery delivery, int what) {
      Verdict verdict =
          what < 20
              ? Verdict.VERDICT_REFUSE
              : what < 28 ? Verdict.VERDICT_HAND_BACK : Verdict.VERDICT_ACKNOWLEDGE;
      int handled =
          verdict == Verdict.VERDICT_ACKNOWLEDGE
              ? delivery.getEventsCount()
              : random.nextInt(delivery.getEventsCount());
      delivery.getEventsList().subList(0, handled).forEach(event -> react(delivery, event));
      if (what >= 28 && what < 34) {
        // Never answer this delivery, and request another.
        call.send(1);
        return;
      }
      call.send(
          1,
          Answer.newBuilder()
              .setDelivery(delivery.getNumber())
              .setVerdict(verdict)
              .setHandled(verdict == Verdict.VERDICT_ACKNOWLEDGE ? 0 : handled)
              .build());
    }

    private void react(Delivery delivery, RecordedEvent event) {
      Append.Builder append =
          Append.newBuilder().addEvents(NewEvent.newBuilder().setSource("r").setType("Reacted"));
      if (bug != Bug.NO_MARK) {
        append
            .getReactionBuilder()
            .setGroupId(delivery.getGroupId())
            .setLog(delivery.getLog())
            .setSource(event.getSource())
            .setVersion(event.getVersion());
      }
      if (!world.append(reactionLog, append).doneBefore()) {
        reactions.add(item(delivery, event));
      }
      checker.handled(delivery.getNumber(), item(delivery, event));
    }
  }

  private static GroupChecker.Item item(Delivery delivery, RecordedEvent event) {
    return new GroupChecker.Item(delivery.getLog() + "/" + event.getSource(), event.getVersion());
  }
}
