package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Runs commands on one source ("together"), or on a source per caller ("apart"). Answers each line
 * "LOAD COUNT CALLERS SEED" of standard input with the rate of commits, the runs per command and
 * the number of commands that have failed, as JSON.
 */
public final class VarveRush {
  private static final Aggregate<Long> TAKEN =
      Aggregate.of(Enrolled.class, () -> 0L, (taken, event) -> taken + 1);
  private static final LongAdder RUNS = new LongAdder();
  private static final ExecutorService THREADS = Executors.newCachedThreadPool();

  @EventType("Enrolled")
  record Enrolled(long seat) {}

  @Command
  record Enrol(EventSourceId course) {
    Effect handle(Decision decision) {
      RUNS.increment();
      return Effect.append(course, new Enrolled(decision.load(TAKEN, course)));
    }
  }

  private VarveRush() {}

  /** Argument: the node's address. */
  public static void main(String[] args) throws Exception {
    Driver.haltOnUncaughtException();
    Commands commands = Commands.of(VarveClient.builder().target(args[0]).build());
    Scanner in = new Scanner(System.in, UTF_8);
    while (in.hasNext()) {
      System.out.println(
          measure(commands, in.next().equals("together"), in.nextInt(), in.nextInt()));
      in.next(); // Nothing is random.
    }
    System.exit(0);
  }

  private static String measure(Commands commands, boolean together, int count, int callers)
      throws Exception {
    AtomicInteger remaining = new AtomicInteger(count);
    EventSourceId shared = EventSourceId.random();
    List<Callable<Integer>> work =
        IntStream.range(0, callers)
            .mapToObj(i -> new Enrol(together ? shared : EventSourceId.random()))
            .<Callable<Integer>>map(enrol -> () -> failures(commands, enrol, remaining))
            .toList();
    RUNS.reset();
    long began = System.nanoTime();
    int failed = 0;
    for (Future<Integer> caller : THREADS.invokeAll(work)) {
      failed += caller.get();
    }
    return "{\"per_s\":%s,\"runs\":%s,\"failed\":%s}"
        .formatted(
            CommandDriver.perSecond(count - failed, began), RUNS.doubleValue() / count, failed);
  }

  private static int failures(Commands commands, Enrol enrol, AtomicInteger remaining) {
    int failed = 0;
    while (remaining.getAndDecrement() > 0) {
      failed += commands.execute(enrol) instanceof CommandResult.Appended ? 0 : 1;
    }
    return failed;
  }
}
