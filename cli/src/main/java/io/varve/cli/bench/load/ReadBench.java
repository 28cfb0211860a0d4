package io.varve.cli.bench.load;

import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Benchmarks of small reads. */
public final class ReadBench {
  private ReadBench() {}

  /** Reads single events at random positions from 1 to {@code head}. */
  public static LoadResult events(
      VarveClient client, int inFlight, ReadConsistency consistency, long head, Timing timing)
      throws InterruptedException {
    return run(
        inFlight,
        timing,
        random ->
            client
                .readAsync(
                    ReadOptions.builder()
                        .fromPosition(random.nextLong(1, head + 1))
                        .limit(1)
                        .tellMissing()
                        .consistency(consistency)
                        .build())
                .thenApply(events -> events.size() == 1));
  }

  /** Reads the versions of sources picked at random from the list; all must exist. */
  public static LoadResult versions(
      VarveClient client,
      int inFlight,
      ReadConsistency consistency,
      List<String> sources,
      Timing timing)
      throws InterruptedException {
    return run(
        inFlight,
        timing,
        random ->
            client
                .sourceAsync(sources.get(random.nextInt(sources.size())), consistency)
                .thenApply(state -> state.version() > 0));
  }

  private static LoadResult run(
      int inFlight, Timing timing, Function<SplittableRandom, CompletableFuture<Boolean>> finds)
      throws InterruptedException {
    Meter meter = new Meter();
    IntFunction<Slots.Work> reads =
        number -> {
          SplittableRandom random = new SplittableRandom(number);
          return slot -> {
            var _ =
                finds
                    .apply(random)
                    .whenComplete((found, failure) -> {
                      if (failure == null && found) {
                        meter.succeeded(slot.begunNanos());
                        meter.events(1);
                        slot.done();
                      } else {
                        meter.error();
                        slot.failed(slot::done);
                      }
                    });
          };
        };
    return new Slots(inFlight, timing, reads).run(meter, Optional.empty());
  }
}
