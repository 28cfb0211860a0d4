package io.varve.peers;

import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** Updates hot sources from several instances of a service, which outdate each other's caches. */
@SuppressWarnings("deprecation") // It measures the older calls too.
final class VarveUpdates {
  private static final int INSTANCES = 4;

  @EventType("Counted")
  record Counted(long number) {}

  private final List<Aggregates<Long>> instances;

  VarveUpdates(VarveClient client) {
    Aggregate<Long> counter = Aggregate.of(0L, (count, event) -> count + 1);
    this.instances =
        Stream.generate(() -> Aggregates.of(client, EventTypes.of(Counted.class), counter))
            .limit(INSTANCES)
            .toList();
  }

  /** Returns one caller's updates per second. */
  double measure(int count, boolean readsFirst) throws InterruptedException {
    return CommandDriver.run(
        1,
        ThreadLocalRandom.current().ints(count, 0, CommandDriver.HOT_SOURCES),
        (thread, key) -> {
          Aggregates<Long> instance = instances.get(ThreadLocalRandom.current().nextInt(INSTANCES));
          String source = "counter-" + key;
          if (readsFirst) {
            instance.load(source);
          }
          instance.update(source, number -> List.of(new Counted(number))).orThrow();
        });
  }
}
