package io.varve.statemachine.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Stream;

/** Draws random values. All ranges include both bounds. */
@FunctionalInterface
interface Generator<T> {

  T next(Random random);

  /** Scrambles the seed, because {@link Random}'s first values are alike for consecutive seeds. */
  static Random random(long seed) {
    return new Random(new SplittableRandom(seed).nextLong());
  }

  static <T> Generator<T> just(T value) {
    return random -> value;
  }

  static <T> Generator<T> oneOf(List<T> values) {
    return random -> values.get(random.nextInt(values.size()));
  }

  static Generator<Integer> between(int min, int max) {
    return random -> random.nextInt(min, max + 1);
  }

  /** Starts a choice among generators, each with a probability in proportion to its weight. */
  static <T> Weighted<T> weighted(int weight, Generator<T> generator) {
    return new Weighted<>(Collections.nCopies(weight, generator));
  }

  default <R> Generator<R> map(Function<T, R> function) {
    return random -> function.apply(next(random));
  }

  /** Most lists have at most ten elements above the minimum, which keeps the usual run short. */
  default Generator<List<T>> list(int min, int max) {
    int usual = min + 10;
    Generator<Integer> sizes =
        max <= usual
            ? between(min, max)
            : weighted(86, between(min, usual)).or(12, between(usual + 1, max)).or(2, just(max));
    return random -> Stream.generate(() -> next(random)).limit(sizes.next(random)).toList();
  }

  /** Lists each generator as often as its weight. */
  record Weighted<T>(List<Generator<T>> choices) implements Generator<T> {
    Weighted<T> or(int weight, Generator<T> generator) {
      List<Generator<T>> more = new ArrayList<>(choices);
      more.addAll(Collections.nCopies(weight, generator));
      return new Weighted<>(more);
    }

    @Override
    public T next(Random random) {
      return Generator.oneOf(choices).next(random).next(random);
    }
  }
}
