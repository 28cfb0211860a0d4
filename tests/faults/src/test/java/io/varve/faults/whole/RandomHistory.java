package io.varve.faults.whole;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * Runs seeded operations, and checks the model after each. A new feature adds its operations here.
 */
final class RandomHistory {
  private static final int STEPS_PER_FAULT = 15;

  private interface Action {
    void run(ExpectedLog log) throws IOException;
  }

  /** One kind of step. It may run during a fault if it retries by itself. */
  private record Operation(String name, boolean retries, Action action) {}

  private final World world;
  private final WriteOperations writes;
  private final RemovalOperations removals;
  private final List<Operation> weighted = new ArrayList<>();

  private RandomHistory(
      World world, CommandOperations commands, Path directory, boolean encrypted) {
    this.world = world;
    writes = new WriteOperations(world);
    removals = new RemovalOperations(world);
    BackupOperations backups = new BackupOperations(world, directory.resolve("backups"), encrypted);
    add(2, "move", false, new MoveOperations(world, backups, directory)::thereAndBack);
    add(30, "append", true, writes::append);
    add(14, "push", true, writes::push);
    add(8, "retry", true, writes::retry);
    add(16, "decide", true, commands::decide);
    TimerOperations timers = new TimerOperations(world);
    add(6, "set a timer", true, timers::set);
    add(2, "cancel a timer", true, timers::cancel);
    add(4, "fire a timer", true, timers::fire);
    add(3, "expire timer records", false, timers::expire);
    ShareOperations shares = new ShareOperations(world);
    add(12, "change shares", true, shares::change);
    add(2, "erase shares", true, shares::erase);
    IndexOperations indexes = new IndexOperations(world);
    add(9, "create an index", false, indexes::create);
    add(2, "drop an index", false, indexes::drop);
    add(6, "index step", false, indexes::step);
    add(2, "finish indexes", true, indexes::finish);
    add(3, "create a log", true, log -> writes.createLog());
    add(3, "schema", true, writes::schema);
    add(3, "react", true, writes::react);
    add(3, "park", true, writes::park);
    add(2, "retry parked", true, writes::retryParked);
    add(12, "check the service", true, world.services::check);
    add(3, "stop the service", true, world.services::stop);
    add(2, "erase a source", true, removals::eraseSource);
    add(1, "erase a prefix", true, removals::erasePrefix);
    add(3, "erase a tag", true, removals::eraseTag);
    add(4, "erase by field", true, removals::eraseField);
    add(5, "erase a position", true, removals::erasePosition);
    add(6, "erase names", true, removals::eraseNames);
    add(10, "trim", true, removals::trim);
    add(2, "rule", true, removals::rule);
    add(1, "drop", true, removals::drop);
    add(1, "purge", true, log -> removals.purge());
    add(4, "back up", false, log -> backups.backUp());
    add(2, "back up a lagging member", false, backups::backUpLaggingMember);
    add(3, "restore", false, log -> backups.restore());
    add(3, "restore a log", false, log -> backups.restoreLog());
  }

  private void add(int weight, String name, boolean retries, Action action) {
    weighted.addAll(Collections.nCopies(weight, new Operation(name, retries, action)));
  }

  /** Starts the nodes and runs one history. A failure has the seed and the steps so far. */
  static void run(Deployment nodes, Path directory, long seed, int steps) {
    try (World world = new World(nodes, seed);
        CommandOperations commands = new CommandOperations(world)) {
      try {
        new RandomHistory(world, commands, directory, /* encrypted= */ seed % 2 == 0).run(steps);
      } catch (AssertionError | IOException | RuntimeException e) {
        throw world.failure(seed, e);
      }
    }
  }

  /** The given seed, or else consecutive ones: {@code varve.whole.runs} of them if that is set. */
  static LongStream seeds(int runs) {
    Long given = Long.getLong("varve.faults.seed");
    long first = given == null ? 1 : given;
    return LongStream.range(
        first, first + Integer.getInteger("varve.whole.runs", given == null ? runs : 1));
  }

  private void run(int steps) throws IOException {
    writes.createLog();
    world.logs.values().forEach(world.services::check);
    for (int step = 0; step < steps; step++) {
      Operation operation = world.pick(weighted);
      step(operation, operation.retries && world.random.nextInt(STEPS_PER_FAULT) == 0);
    }
    step(new Operation("purge", true, log -> removals.purge()), true);
    world.note("check all services");
    world.logs.values().forEach(world.services::check);
    world.services.close();
    world.client.close();
    world.nodes.stop();
    Checks.stoppedStores(world);
  }

  private void step(Operation operation, boolean withFault) throws IOException {
    ExpectedLog log = world.pick(world.logs.values());
    world.note(operation.name, "(" + log.name + ")", withFault ? "during a fault" : "");
    if (withFault) {
      SplittableRandom random = world.random.split();
      CompletableFuture<?> fault = CompletableFuture.runAsync(() -> world.nodes.disturb(random));
      try {
        operation.action.run(log);
      } finally {
        fault.join();
      }
      Checks.members(world);
    } else {
      operation.action.run(log);
      if (world.logs.containsValue(log)) {
        Checks.reads(world.client(log), log);
      }
    }
  }
}
