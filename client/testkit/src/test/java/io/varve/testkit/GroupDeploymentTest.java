package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStatus;
import io.varve.client.GroupUpdate;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Eventually;
import io.varve.testing.logging.LogCapture;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two releases of a service share a group. */
@VarveTest(freshLogPerTest = true)
class GroupDeploymentTest {
  private static final String GROUP = "two-releases";
  private static final GroupSettings ONE_ATTEMPT = GroupSettings.defaults().withAttempts(1);

  @EventType("Due")
  record Due() {}

  @EventType(value = "Due", generation = 2)
  record DueV2() {}

  @EventType(value = "Paid", formerly = "Settled")
  record Paid() {}

  private final List<Long> handled = new CopyOnWriteArrayList<>();

  private GroupConsumer.Builder release(VarveClient varve, Class<?>... types) {
    GroupConsumer.Builder builder =
        GroupConsumer.builder(varve, GROUP)
            .createIfMissing(ONE_ATTEMPT)
            .eventTypes(EventTypes.of(types).ignoring("Viewed"))
            .deferUnknownTypes();
    for (Class<?> type : types) {
      builder.on(type, (event, delivered) -> handled.add(delivered.event().version()));
    }
    return builder;
  }

  private static void append(VarveClient varve, String... types) {
    for (String type : types) {
      varve.append(NewEvent.builder("s", type).data("{}").build());
    }
  }

  private static GroupConsumer runUntilIdle(GroupConsumer.Builder builder) {
    GroupConsumer consumer = builder.untilIdle().start();
    assertThat(consumer.done()).succeedsWithin(Eventually.TIMEOUT);
    return consumer;
  }

  @Test
  void unknownTypeReachesTheNewerInstanceInOrder(VarveClient varve) {
    append(varve, "Due", "Viewed", "Paid", "Due", "Paid");
    try (GroupConsumer old = release(varve, Due.class).start()) {
      Eventually.holds(() -> old.deferredTypes().contains("Paid"));
      assertThat(handled).containsExactly(1L);
      runUntilIdle(release(varve, Due.class, Paid.class));
    }
    assertThat(handled).containsExactly(1L, 3L, 4L, 5L);
  }

  @Test
  void newerGenerationDoesNotGoToTheFallback(VarveClient varve) {
    varve.append(EventCodec.json(EventTypes.none()).encode("s", new DueV2()).build());
    runUntilIdle(release(varve, Due.class).otherwise(delivered -> {}));
    assertThat(varve.groups().describe(GROUP).failing())
        .extracting(GroupStatus.Failing::error)
        .containsExactly("deferred: needs a consumer that knows generation 2 of Due");
  }

  @ParameterizedTest
  @ValueSource(strings = {"_varve/user:ada", "_varve/device"})
  void unknownTypeFromUserOrDeviceParksItsSource(String tag, VarveClient varve) {
    varve.append(NewEvent.builder("phone", "Invented").tags(tag).build());
    append(varve, "Due");
    assertThat(runUntilIdle(release(varve, Due.class)).deferredTypes()).isEmpty();
    assertThat(handled).containsExactly(1L);
    assertThat(varve.groups().describe(GROUP).parkedSources()).isOne();
  }

  @Test
  void wrappedFailureOnANewerEventDefers(VarveClient varve) {
    append(varve, "Due");
    EventCodec older = EventCodec.json(EventTypes.none());
    GroupConsumer consumer =
        runUntilIdle(
            release(varve)
                .eventTypes(EventTypes.of(Due.class))
                .otherwise(
                    it -> CompletableFuture.runAsync(() -> older.requireKnown(it.event())).join()));
    assertThat(consumer.deferredTypes()).containsExactly("Due");
  }

  @Test
  void newGroupsFilterIncludesFormerNames(VarveClient varve) {
    append(varve, "Settled", "Due", "Paid");
    runUntilIdle(release(varve, Paid.class).createIfMissing(only("Paid")));
    assertThat(handled).containsExactly(1L, 3L);
  }

  @Test
  void consumerWarnsUntilTheFilterIsWidened(VarveClient varve) {
    varve.groups().create(GROUP, only("Due"));
    append(varve, "Due");
    GroupConsumer.Builder newer =
        release(varve, Due.class, Paid.class).createIfMissing(only("Due", "Paid"));
    assertThat(logOf(newer)).contains("omits events");

    append(varve, "Due", "Paid");
    GroupUpdate widen =
        GroupUpdate.none().withFilter(Filter.types("Paid", "Settled", "Due", "Viewed"));
    assertThat(varve.groups().update(GROUP, widen).filterAppliesAfter().values())
        .containsExactly(1L);
    assertThat(logOf(newer)).doesNotContain("omits events");
    assertThat(handled).containsExactly(1L, 2L, 3L);
  }

  @Test
  void registeredTypeWithoutHandlerLogsOneWarning(VarveClient varve) {
    append(varve, "Due", "Viewed", "Paid", "Paid");
    EventTypes types = EventTypes.of(Due.class, Paid.class).ignoring("Viewed");

    assertThat(logOf(release(varve, Due.class).eventTypes(types)))
        .containsOnlyOnce("without a handler")
        .contains("WARN group two-releases acknowledges 'Paid' without a handler, from position 3");
  }

  private static GroupSettings only(String... types) {
    return ONE_ATTEMPT.withFilter(Filter.types(types));
  }

  private static String logOf(GroupConsumer.Builder builder) {
    try (LogCapture log = LogCapture.containing(GROUP)) {
      runUntilIdle(builder);
      return String.join("\n", log.lines(GroupConsumer.class));
    }
  }
}
