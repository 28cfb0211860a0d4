package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.cli.moves.LogMover;
import io.varve.client.Head;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.proto.v1.AdvanceMoveRequest;
import io.varve.proto.v1.MoveStep;
import io.varve.proto.v1.WriteLogImageRequest;
import io.varve.sources.SystemSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Moves a tenant to a new cluster, works with it there, and moves it back. */
final class MoveOperations {
  private final World home;
  private final BackupOperations backups;
  private final Path directory;

  MoveOperations(World home, BackupOperations backups, Path directory) {
    this.home = home;
    this.backups = backups;
    this.directory = directory;
  }

  void thereAndBack(ExpectedLog log) throws IOException {
    if (log.name.equals("default")) {
      return;
    }
    new WriteOperations(home).reactAcrossLogs(log);
    Path site = directory.resolve(home.newName("cluster"));
    try (InProcessNodes nodes = new InProcessNodes(site, 1);
        World away = home.another(nodes)) {
      away.schemas
          .keySet()
          .forEach(
              type -> away.client.schemas().ofPrefix("tenant-").add(type, WriteOperations.SCHEMA));
      home.services.configure(log, Optional.of(away));
      if (home.random.nextBoolean()) {
        abort(away, log);
      }
      Optional<String> before =
          home.random.nextInt(3) == 0 ? Optional.of(backups.backUp()) : Optional.empty();
      move(home, away, log);
      if (before.isPresent()) {
        home.note("  restores the source from before the move");
        backups.backUp();
        assertThat(backups.restoreNamed(before.get()).get("moved")).hasSize(1);
        check(home, away, log);
      }
      new WriteOperations(away).react(log, true);
      work(away, log);
      home.services.checkIfDeployed(log);
      String target = site.resolve("backups").toString();
      away.run("backup", target).done();
      if (home.random.nextInt(3) == 0) {
        home.note("  restores the target");
        away.restore(List.of(target));
        home.reconnect();
        away.run("backup", target).done();
      }
      InterceptedCalls.repeatWhileKilled(faulty(home, away, log)::finish);
      move(away, home, log);
      away.unrecorded.moveTo(home.unrecorded);
      home.destroyed.addAll(away.destroyed);
      backups.backUp();
      InterceptedCalls.repeatWhileKilled(faulty(away, home, log)::finish);
      // Otherwise a restore would take the move for unfinished.
      backups.backUp();
      home.services.checkIfDeployed(log);
      home.services.configure(log, Optional.empty());
      log.written.forEach(event -> away.destroyed.add(event.marker()));
      new RemovalOperations(away).purge();
    }
    new WriteOperations(home).reactAcrossLogs(log);
  }

  private static void work(World world, ExpectedLog log) {
    WriteOperations writes = new WriteOperations(world);
    RemovalOperations removals = new RemovalOperations(world);
    List<Consumer<ExpectedLog>> operations =
        List.of(
            writes::append,
            writes::push,
            writes::schema,
            writes::park,
            new TimerOperations(world)::set,
            new TimerOperations(world)::fire,
            new ShareOperations(world)::change,
            new ShareOperations(world)::erase,
            new IndexOperations(world)::create,
            new IndexOperations(world)::step,
            removals::eraseSource,
            removals::eraseTag,
            removals::eraseField,
            removals::erasePosition,
            removals::eraseNames,
            removals::trim);
    for (int i = 0; i < 6; i++) {
      world.pick(operations).accept(log);
    }
  }

  /** Stops a move before a random one of its writes, at the latest before the release. */
  private void abort(World away, ExpectedLog log) {
    AtomicInteger left = new AtomicInteger(home.random.nextInt(25));
    home.note("  aborts after", left, "writes");
    LogMover stopped =
        InterceptedCalls.mover(
            home,
            away,
            log.name,
            (request, call) -> {
              if (isWrite(request)
                  && (left.getAndDecrement() == 0 || isStep(request, MoveStep.MOVE_STEP_RELEASE))) {
                throw new InterceptedCalls.Killed();
              }
              return call.get();
            });
    assertThatThrownBy(() -> moveDespiteLinks(stopped)).isInstanceOf(InterceptedCalls.Killed.class);
    InterceptedCalls.repeatWhileKilled(faulty(home, away, log)::abort);
    new WriteOperations(home).append(log);
  }

  private void move(World from, World to, ExpectedLog log) {
    boolean twice = home.random.nextInt(3) == 0;
    home.note("  moves", from.equals(home) ? "away" : "back", twice ? "with two commands" : "");
    var before = from.client(log).head();
    CompletableFuture<?> second =
        twice
            ? CompletableFuture.runAsync(() ->
                moveDespiteLinks(InterceptedCalls.mover(from, to, log.name, InterceptedCalls.NONE)))
            : CompletableFuture.completedFuture(null);
    LogMover first = faulty(from, to, log);
    InterceptedCalls.repeatWhileKilled(() -> moveDespiteLinks(first));
    second.join();
    checkHead(to.client(log), before);
    check(from, to, log);
  }

  /** The head has not changed, unless a running service has renewed a lease or stored progress. */
  private static void checkHead(VarveClient log, Head before) {
    Head after = log.head();
    if (after.position() > before.position()) {
      assertThat(World.read(log, ReadOptions.builder()))
          .filteredOn(event -> event.position() > before.position())
          .allMatch(event -> SystemSource.isBookkeeping(event.source()));
      after =
          new Head(
              before.position(), before.recorded(), after.logIdentity(), after.newestExpired());
    }
    assertThat(after).isEqualTo(before);
  }

  private static void moveDespiteLinks(LogMover mover) {
    new LogMover(mover.source(), mover.target(), true).move(events -> {});
  }

  /** Asserts that only the target accepts appends, and that it has all the source's state. */
  static void check(World from, World to, ExpectedLog log) {
    assertThat(
            catchThrowable(
                () -> from.client(log).append(NewEvent.builder("ledger", "Noted").build())))
        .as("an append to the former cluster")
        .hasMessageContaining("has moved");
    assertThat(from.client.logs().describe(log.name)).isPresent();
    new WriteOperations(to).retryAll(log);
    Checks.reads(to.client(log), log);
  }

  /**
   * A command that may be killed before or after each write, during which either cluster may have a
   * fault.
   */
  private LogMover faulty(World from, World to, ExpectedLog log) {
    SplittableRandom fates = home.random.split();
    return InterceptedCalls.mover(
        from,
        to,
        log.name,
        (request, call) -> {
          int fate =
              isWrite(request)
                  ? fates.nextInt(request instanceof AdvanceMoveRequest ? 10 : 60)
                  : -1;
          if (fate == 0) {
            throw new InterceptedCalls.Killed();
          }
          SplittableRandom random = fates.split();
          CompletableFuture<?> fault =
              fate == 1
                  ? CompletableFuture.runAsync(
                      () -> (random.nextBoolean() ? from : to).nodes.disturb(random))
                  : CompletableFuture.completedFuture(null);
          try {
            Object response = call.get();
            if (fate == 2) {
              throw new InterceptedCalls.Killed();
            }
            return response;
          } finally {
            fault.join();
          }
        });
  }

  static boolean isWrite(Object request) {
    return request instanceof AdvanceMoveRequest || request instanceof WriteLogImageRequest;
  }

  static boolean isStep(Object request, MoveStep step) {
    return request instanceof AdvanceMoveRequest advance && advance.getStep() == step;
  }
}
