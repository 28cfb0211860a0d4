package io.varve.spring;

import io.varve.client.groups.GroupConsumer;
import java.util.concurrent.atomic.LongAdder;

/** Counts the calls of one group's handlers. Thread-safe. */
final class GroupMetrics {
  final LongAdder calls = new LongAdder();
  final LongAdder nanos = new LongAdder();
  final LongAdder failures = new LongAdder();

  GroupConsumer.Handler<Object> counting(GroupConsumer.Handler<Object> handler) {
    return (event, delivered) -> {
      long start = System.nanoTime();
      try {
        handler.handle(event, delivered);
      } catch (Exception | Error e) {
        failures.increment();
        throw e;
      } finally {
        nanos.add(System.nanoTime() - start);
        calls.increment();
      }
    };
  }
}
