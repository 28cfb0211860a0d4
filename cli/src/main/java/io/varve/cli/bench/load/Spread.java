package io.varve.cli.bench.load;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;

/** How a load's appends are spread over its sources. */
public enum Spread {
  /** Every slot has sources of its own, and takes them in turn: nothing conflicts. */
  OWNED,
  /** All sources are equally likely. */
  UNIFORM,
  /** The k-th source is picked 1/k times as often as the first. */
  ZIPF,
  /** Always the first source. */
  HOT;

  /** Returns, for each slot, a generator of zero-based source indexes. */
  IntFunction<IntSupplier> over(int sources, int slots) {
    double[] weightsUpTo = new double[this == ZIPF ? sources : 0];
    for (int i = 0; i < weightsUpTo.length; i++) {
      weightsUpTo[i] = (i == 0 ? 0 : weightsUpTo[i - 1]) + 1.0 / (i + 1);
    }
    int share = sources / slots;
    return slot -> {
      SplittableRandom random = new SplittableRandom(slot);
      AtomicLong turn = new AtomicLong();
      return switch (this) {
        case OWNED -> () -> slot * share + (int) (turn.getAndIncrement() % share);
        case UNIFORM -> () -> random.nextInt(sources);
        case ZIPF ->
            () -> {
              int found =
                  Arrays.binarySearch(weightsUpTo, random.nextDouble(weightsUpTo[sources - 1]));
              return found >= 0 ? found : -found - 1;
            };
        case HOT -> () -> 0;
      };
    };
  }
}
