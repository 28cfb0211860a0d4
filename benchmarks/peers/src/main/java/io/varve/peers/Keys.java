package io.varve.peers;

import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Picks keys at random and tracks their versions. Each slot has its own, so nothing conflicts. */
final class Keys {
  private final String prefix = "bench-" + UUID.randomUUID().toString().substring(0, 8) + "-";
  private final int[] writes;
  private final int perSlot;

  record Key(long number, String name, long version) {}

  /** The workload must write each of the shape's keys once before it calls {@link #next}. */
  Keys(Shape shape) {
    writes = new int[shape.keys()];
    perSlot = shape.keys() / shape.inFlight();
  }

  String name(long number) {
    return prefix + number;
  }

  /** Returns the key of a slot's next write, assuming that all its earlier writes succeeded. */
  Key next(int slot) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    if (writes.length == 0) {
      long number = random.nextLong(Long.MAX_VALUE);
      return new Key(number, name(number), 0);
    }
    int number = slot * perSlot + random.nextInt(perSlot);
    return new Key(number, name(number), ++writes[number]);
  }
}
