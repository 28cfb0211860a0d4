package io.varve.readmodels;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import io.varve.testing.databases.PostgresServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Instances of the last release and of this build share a read model, while events are appended and
 * erased.
 */
@Tag("faults")
@Timeout(900)
class MixedReleasesTest {
  private static final String OLD = "old";
  private static final String NEW = "new";
  private static final Release FIRST = Release.first(/* seededBug= */ false);

  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

  @TempDir private static Path builds;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @ParameterizedTest
  @MethodSource("io.varve.readmodels.ReadModelsTest#clients")
  void eachEventCountsOnce(Client client) throws Exception {
    List<String> released = named(OLD, new ReleasedClients().command(client, builds));
    Path output = directory.resolve("services.log");
    try (ShopLog log = new ShopLog(directory, new Random(1));
        ShopDatabase database =
            new ShopDatabase(POSTGRES.createDatabase(client.name().toLowerCase(Locale.ROOT)));
        Fleet old = new Fleet(released, output, log, database);
        Fleet current = new Fleet(named(NEW, client.command(builds)), output, log, database)) {
      log.appendAtRandom(600);
      database.createView(FIRST);
      try (Traffic traffic = new Traffic(log)) {
        new Deployments(log, database, traffic, old, current).play();
      }
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\nThe services' output is in " + output, e);
    }
  }

  /** Names a service's database connections. In Spring, also shortens the wait after a kill. */
  private static List<String> named(String name, List<String> command) {
    List<String> named = new ArrayList<>();
    named.add("env");
    named.add("PGAPPNAME=" + name);
    named.add(
        "JAVA_TOOL_OPTIONS=-Dvarve.read-models.%s.lease=3s -Dspring.datasource.hikari.data-source-properties.ApplicationName=%s"
            .formatted(FIRST.name(), name));
    named.addAll(command);
    return named;
  }

  /** Each fleet has at most one instance between the steps. */
  private record Deployments(
      ShopLog log, ShopDatabase database, Traffic traffic, Fleet old, Fleet current) {
    void play() {
      join(old, FIRST);
      join(current, FIRST);
      leave(old);
      join(old, FIRST);
      // In Spring, the first kill passes the lease to the other version.
      killOwner();
      killOwner();

      rebuild(current, old, FIRST.inPlace(2));
      join(old, FIRST.inPlace(2));

      // The release finishes a rebuild that this build has begun.
      leave(current);
      current.kill(startHeldRebuild(current, old, FIRST.inPlace(3)));
      database.openGate();
      old.stop(old.instances().get(0));
      join(old, FIRST.inPlace(3));
      join(current, FIRST.inPlace(3));

      rebuild(old, current, FIRST.inPlace(4));
      join(current, FIRST.inPlace(4));
      leave(old);
    }

    private void join(Fleet fleet, Release release) {
      fleet.start(release).awaitStart();
      settle();
    }

    private void leave(Fleet fleet) {
      fleet.stop(fleet.instances().get(0));
      settle();
    }

    /** Kills the instance that applies events, in the middle of a transaction, and replaces it. */
    private void killOwner() {
      database.closeGate(traffic.paused(log.oracle::lastPosition) + 2);
      database.awaitHandlerAtGate();
      String owner = database.applicationAtGate();
      assertThat(owner).isIn(OLD, NEW);
      Fleet fleet = owner.equals(OLD) ? old : current;
      fleet.kill(fleet.instances().get(0));
      database.openGate();
      settle();
      join(fleet, FIRST);
    }

    /** Leaves one instance, of the new generation. */
    private void rebuild(Fleet rebuilding, Fleet serving, Release next) {
      leave(rebuilding);
      Instance first = startHeldRebuild(rebuilding, serving, next);
      database.openGate();
      first.awaitStart();
      settle();
      leave(serving);
    }

    /** Starts a rebuild, and asks the former generation while the tables are incomplete. */
    private Instance startHeldRebuild(Fleet rebuilding, Fleet serving, Release next) {
      Instance former = serving.instances().get(0);
      return traffic.paused(() -> {
        // Then only the rebuild can reach the gate.
        serving.awaitCurrent(former);
        database.closeGate(log.oracle.lastPosition());
        Instance first = rebuilding.start(next);
        database.awaitHandlerAtGate();
        assertThat(serving.probe(former)).as("the error of a wait during a rebuild").isPresent();
        return first;
      });
    }

    /**
     * Several times, with new events in between: each instance of the newest generation becomes
     * current. An older one need not, but its tables are checked if it claims to be.
     */
    private void settle() {
      int newest =
          Stream.of(old, current)
              .flatMap(fleet -> fleet.instances().stream())
              .mapToInt(instance -> instance.release.generation())
              .max()
              .orElseThrow();
      for (int round = 0; round < 3; round++) {
        long before = traffic.paused(log.oracle::lastPosition);
        Eventually.holds("new events", () -> traffic.paused(log.oracle::lastPosition) > before + 5);
        for (Fleet fleet : List.of(old, current)) {
          for (Instance instance : fleet.instances()) {
            boolean isReplaced = instance.release.generation() < newest;
            Optional<String> _ =
                Eventually.value(
                    () -> traffic.paused(() -> fleet.probe(instance)),
                    error -> error.isEmpty() || isReplaced);
          }
        }
      }
    }
  }
}
