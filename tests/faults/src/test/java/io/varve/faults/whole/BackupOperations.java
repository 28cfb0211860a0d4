package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.varve.cli.Cli;
import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.Event;
import io.varve.client.OriginProgress;
import io.varve.client.ReadOptions;
import io.varve.faults.whole.ExpectedLog.Written;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** The operations that back up and restore. All use one target, so restores fork its history. */
final class BackupOperations {
  private record Saved(
      String name,
      String identity,
      List<ExpectedLog> logs,
      Map<String, Instant> schemas,
      Set<String> destroyed) {}

  private final World world;
  private final String target;
  private final boolean encrypted;
  private Optional<String> keyFile = Optional.empty();
  private final List<Saved> backups = new ArrayList<>();
  private final Removals recorded = new Removals();

  /** By log, the identities of the histories that have recorded its drop. */
  private final SetMultimap<String, String> droppedIn = HashMultimap.create();

  BackupOperations(World world, Path target, boolean encrypted) {
    this.encrypted = encrypted;
    this.world = world;
    this.target = target.toString();
  }

  /** Adds the key of an encrypted target to a command's arguments. */
  private List<String> withKey(String... arguments) {
    return Stream.concat(Stream.of(arguments), keyFile.stream().map("--key-file="::concat))
        .toList();
  }

  private Cli.Result run(String... arguments) {
    return world.run(withKey(arguments).toArray(String[]::new));
  }

  private void rotateKey() {
    String next = target + "-" + backups.size() + ".key";
    List<String> command = new ArrayList<>(List.of("backup", "keygen", "--out=" + next));
    keyFile.ifPresent(former -> command.add("--rotate=" + former));
    world.run(command.toArray(String[]::new)).done();
    keyFile = Optional.of(next);
  }

  /** Restores a backup without updating the model, and returns the report. */
  JsonNode restoreNamed(String backup) throws IOException {
    return world.restore(withKey(target, "--backup=" + backup));
  }

  String backUp() {
    if (encrypted && backups.size() % 3 == 0) {
      rotateKey();
    }
    JsonNode made = run("backup", target).done();
    String name = made.get("backup").asString();
    String identity = made.get("logIdentity").asString();
    world.unrecorded.dropped.forEach(log -> droppedIn.put(log, identity));
    world.note("  backup", backups.size());
    backups.add(
        new Saved(
            name,
            identity,
            world.logs.values().stream().map(ExpectedLog::copy).toList(),
            Map.copyOf(world.schemas),
            Set.copyOf(world.destroyed)));
    world.unrecorded.moveTo(recorded);
    run("backup", "verify", target, "--backup=" + name).done();
    return name;
  }

  /** Backs up a member's older disk after a newer backup, which must remain the newest. */
  void backUpLaggingMember(ExpectedLog log) throws IOException {
    Path data = world.nodes.dataDirectories().get(0);
    Path lagging = Path.of(target).resolveSibling(world.newName("lagging"));
    world.nodes.stop();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        Files.copy(file, lagging.resolve(data.relativize(file)));
      }
    }
    world.nodes.start();
    new WriteOperations(world).push(log);
    String newest = backUp();
    run("backup", target, "--data=" + lagging).done();

    assertThat(run("backup", "verify", target).done().get("backup").asString())
        .as("the newest backup")
        .isEqualTo(newest);
  }

  /** Whether the target has histories of which neither was restored from the other. */
  private boolean hasForks() {
    String last = backups.get(backups.size() - 1).identity;
    return !backups.stream().allMatch(backup -> world.descends(last, backup.identity));
  }

  /** Loses the cluster, and restores the newest backup or an older one, whole or to a time. */
  void restore() throws IOException {
    boolean fresh = backups.isEmpty() || world.random.nextInt(4) > 0;
    if (fresh) {
      backUp();
    }
    boolean newest = world.random.nextBoolean();
    Saved backup = newest ? backups.get(backups.size() - 1) : world.pick(backups);
    List<String> command = new ArrayList<>(withKey(target));
    if (newest && hasForks()) {
      assertThat(run("log", "restore", target, "--from=default", "--as=either").err())
          .as("the refusal to choose a fork")
          .contains("forks of one history");
    }
    if (!newest || hasForks()) {
      command.add("--backup=" + backup.name);
    }
    List<Written> points = backup.logs.stream().flatMap(log -> log.live().stream()).toList();
    Instant until =
        points.isEmpty() || world.random.nextInt(3) == 0
            ? Instant.MAX
            : world.pick(points).recorded();
    if (!until.equals(Instant.MAX)) {
      command.add("--until-time=" + until);
    }

    world.note("  of backup", backups.indexOf(backup), "until", until);
    JsonNode report = world.restore(command);
    world.note(" ", report);
    assertThat(report.get("backup").asString()).isEqualTo(backup.name);

    Map<String, ExpectedLog> lost = Map.copyOf(world.logs);
    resetModel(backup, until, keptDespiteDrops(backup, until, report));
    for (ExpectedLog log : world.logs.values()) {
      repeatErasures(log, recorded, markers(log.name));
      repeatTimerErasures(log, recorded, log.name);
      new ShareOperations(world).replay(log, List.of(recorded));
      log.erased.forEach(event -> world.destroyed.add(event.marker()));
      log.redacted.forEach(event -> world.destroyed.add(event.name()));
    }
    Checks.members(world);
    Checks.files(world);
    for (ExpectedLog log : world.logs.values()) {
      checkCutAppends(log);
      checkDevice(log, lost.getOrDefault(log.name, log));
      List<Written> revived = revived(log, recorded, report);
      if (!revived.isEmpty()) {
        new RemovalOperations(world).erase(log, revived);
      }
    }
    world.buffer = world.newName("buffer");
  }

  /** A drop holds in its own history, and not in one that had forked from that. */
  private List<String> keptDespiteDrops(Saved backup, Instant until, JsonNode report) {
    List<String> kept = report.get("droppedInFork").valueStream().map(JsonNode::asString).toList();
    for (ExpectedLog log : backup.logs) {
      Set<String> histories = droppedIn.get(log.name);
      if (histories.isEmpty() || histories.contains(backup.identity)) {
        assertThat(kept).doesNotContain(log.name);
      } else if (until.equals(Instant.MAX)
          && histories.stream().noneMatch(history -> world.descends(history, backup.identity))) {
        assertThat(kept).as("logs that only forks have dropped").contains(log.name);
      }
    }
    return kept;
  }

  private void resetModel(Saved backup, Instant until, List<String> kept) {
    world.unrecorded.moveTo(new Removals());
    // The restored history may repeat these drops.
    recorded.dropped.stream()
        .filter(name -> !kept.contains(name))
        .forEach(world.unrecorded.dropped::add);
    world.destroyed.clear();
    world.destroyed.addAll(backup.destroyed);
    world.schemas.clear();
    world.schemas.putAll(backup.schemas);
    world.schemas.values().removeIf(until::isBefore);
    world.logs.clear();
    for (ExpectedLog saved : backup.logs) {
      if (!recorded.dropped.contains(saved.name) || kept.contains(saved.name)) {
        ExpectedLog log = saved.copy();
        log.cut(event -> event.recorded().isAfter(until));
        log.timers.changes.removeIf(change -> change.recorded().isAfter(until));
        log.shares.changes.removeIf(change -> change.recorded().isAfter(until));
        world.logs.put(log.name, log);
      }
    }
  }

  /** Erasing a whole source may also reach its earlier events in another fork of the history. */
  private static void repeatErasures(ExpectedLog log, Removals removals, List<String> found) {
    log.redacted.addAll(log.where(one -> log.isLive(one) && removals.redacted.contains(one)));
    for (Written event : log.live()) {
      Instant sourceErased =
          removals.wholeSources.getOrDefault(log.name + "/" + event.event().source(), Instant.MIN);
      // An expired event is reached through its key if the backup has the key's erased newest
      // event.
      boolean mayBeErased =
          event.recorded().isBefore(sourceErased)
              || (removals.toRepeat.containsKey(event) && !event.event().key().isEmpty());
      if (removals.erased.contains(event) || (mayBeErased && !found.contains(event.marker()))) {
        log.erased.add(event);
      }
    }
  }

  private void repeatTimerErasures(ExpectedLog log, Removals removals, String servedAs) {
    List<Long> stubs =
        World.read(world.client.log(servedAs), ReadOptions.builder()).stream()
            .filter(Event::isErased)
            .map(Event::position)
            .toList();
    log.timers.erase(change ->
        removals.erasedTimers.contains(change)
            || log.erased.stream()
                .anyMatch(fired ->
                    fired.position() == change.position() + 1 && fired.request().events().isEmpty())
            || (stubs.contains(change.position())
                && change
                    .recorded()
                    .isBefore(
                        removals.wholeSources.getOrDefault(
                            log.name + "/" + change.source(), Instant.MIN))));
  }

  /**
   * The events that came back because they had expired before their erasure, which must be named.
   */
  private static List<Written> revived(ExpectedLog log, Removals removals, JsonNode report) {
    List<Written> revived =
        log.where(event -> log.isLive(event) && removals.toRepeat.containsKey(event));
    assertThat(report.path("erasuresToRepeat").findValuesAsString("reason"))
        .as("erasures that the operator must repeat in %s", log.name)
        .containsAll(revived.stream().map(removals.toRepeat::get).toList());
    return revived;
  }

  private void checkCutAppends(ExpectedLog log) {
    for (AppendRequest request : log.cut) {
      if (request.identity() instanceof AppendRequest.Explicit explicit) {
        assertThat(
                world.client(log).getAppend(new AppendId(explicit.appendId().id(), 0)).appended())
            .as("an append that was cut")
            .isEmpty();
      }
    }
  }

  /**
   * A device resends what follows its last number. That includes nothing erased, and hides no loss.
   */
  private void checkDevice(ExpectedLog log, ExpectedLog before) {
    OriginProgress progress =
        world.client(log).originProgress(WriteOperations.DEVICE, world.buffer);
    long lost = 0;
    for (Written event :
        before.where(one -> one.sequenceIn(world.buffer) > 0 && !before.expired.contains(one))) {
      long sequence = event.sequenceIn(world.buffer);
      if (recorded.erased.contains(event) || recorded.redacted.contains(event)) {
        assertThat(sequence)
            .as("an erased number of the device")
            .isLessThanOrEqualTo(progress.lastSequence());
      } else if (!log.written.contains(event) && sequence <= progress.lastSequence()) {
        lost++;
      }
    }
    // Expired events may count too: the restore cannot tell them from others.
    long expired = before.expired.stream().filter(one -> one.sequenceIn(world.buffer) > 0).count();
    assertThat(progress.lostEvents())
        .as("events that the device reports as lost")
        .isBetween(lost, lost + expired);
  }

  /** Copies one log out of a backup, up to a position. */
  void restoreLog() {
    if (backups.isEmpty()) {
      backUp();
    }
    Saved backup = world.pick(backups);
    ExpectedLog log = world.pick(backup.logs).copy();
    if (log.written.isEmpty()) {
      return;
    }
    long until = world.pick(log.written).position();
    String copy = world.newName("copy");
    world.note(" ", log.name, "of backup", backups.indexOf(backup), "up to position", until);
    boolean exact = !log.name.equals("default") && world.random.nextInt(4) > 0;
    Cli.Result result =
        run(
            "log",
            "restore",
            target,
            "--backup=" + backup.name,
            "--from=" + log.name,
            "--as=" + copy,
            "--exact=" + exact,
            "--until-position=" + until);
    if (log.splitsAppend(until)) {
      assertThat(result.err())
          .as("the refusal to split an append")
          .contains("in the middle of an append");
    } else if (result.err().contains("was dropped")) {
      assertThat(Sets.union(recorded.dropped, world.unrecorded.dropped)).contains(log.name);
    } else {
      assertThat(Sets.difference(world.unrecorded.dropped, recorded.dropped))
          .doesNotContain(log.name);
      assertThat(droppedIn.get(log.name)).doesNotContain(backup.identity);
      JsonNode report = result.done();
      List<String> copied = markers(copy);
      log.cut(event -> event.position() > until);
      log.timers.changes.removeIf(change -> change.position() > until);
      log.shares.changes.removeIf(change -> change.position() > until);
      List<Removals> known = List.of(recorded, world.unrecorded);
      known.forEach(removals -> repeatErasures(log, removals, copied));
      assertThat(copied)
          .as("the copied log")
          .isEqualTo(log.live().stream().map(Written::marker).toList());
      Checks.names(events(copy), log);
      known.forEach(removals -> revived(log, removals, report));
      if (exact) {
        known.forEach(removals -> repeatTimerErasures(log, removals, copy));
        ExpectedLog same = log.copy(copy);
        new ShareOperations(world).replay(same, known);
        Checks.reads(world.client(same), same);
        new IndexOperations(world).finish(same);
        IndexOperations.check(world.client(same), same);
        new WriteOperations(world).retryAll(same);
        new WriteOperations(world).react(same);
        new ShareOperations(world).change(same);
      } else {
        assertThat(ShareOperations.list(world.client.log(copy)))
            .as("shares of a plain copy")
            .isEmpty();
      }
      world.client.logs().drop(copy);
    }
  }

  private List<Event> events(String log) {
    return World.read(world.client.log(log), ReadOptions.builder()).stream()
        .filter(World::isOfApplication)
        .toList();
  }

  private List<String> markers(String log) {
    return events(log).stream().map(event -> Written.marker(event.id(), event.data())).toList();
  }
}
