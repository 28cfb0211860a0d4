package io.varve.client.readmodels;

import static io.varve.client.internal.JdbcStatements.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.DeadlineExceededException;
import io.varve.client.Erasures;
import io.varve.client.NewEvent;
import io.varve.client.commands.Command;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionRunner;
import io.varve.testing.Eventually;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A read model over the logs of the tenants ada and bob, who have booked 5 and 70. */
@Tag("integration")
class PrefixReadModelTest extends ReadModelTestBase {
  @EventType("Booked")
  record Booked(long cents) {}

  @EventType("Refunded")
  record Refunded(long cents) {}

  @Command
  record Book(long cents) {
    Effect handle() {
      return Effect.append(EventSourceId.of("account/1"), new Booked(cents));
    }
  }

  private final List<String> resets = new CopyOnWriteArrayList<>();
  private volatile long failingAmount;
  private String prefix = "";

  @BeforeEach
  void createTenants() {
    execute("CREATE TABLE booking (tenant VARCHAR(100), cents INT)");
    prefix = client.logName() + "-";
    signUp("ada", 5);
    signUp("bob", 70);
  }

  private CommandResult signUp(String tenant, long cents) {
    client.logs().create(prefix + tenant);
    return book(tenant, cents);
  }

  private CommandResult book(String tenant, long cents) {
    return Commands.of(client.log(prefix + tenant)).run(new Book(cents));
  }

  private ReadModel.Builder model(int generation) {
    return ReadModel.builder("bookings", dataSource)
        .logs(prefix)
        .sources("account/")
        .generation(generation)
        .park(false)
        .awaitTimeout(Eventually.TIMEOUT)
        .on(
            Booked.class,
            (booked, event, log, sql) -> {
              update(sql, "INSERT INTO booking VALUES (?, ?)", log, booked.cents());
              if (booked.cents() == failingAmount) {
                throw new IllegalStateException("a bug");
              }
            })
        .onErased((notice, log, sql) -> update(sql, "DELETE FROM booking WHERE tenant = ?", log))
        .onReset(
            (log, sql) -> {
              resets.add(log.substring(prefix.length()));
              update(sql, "DELETE FROM booking WHERE tenant = ?", log);
            });
  }

  private ReadModelRunner start(ReadModel.Builder model) {
    return closeLater(ReadModelRunner.start(client, model.build()));
  }

  private long total() {
    return number("SELECT SUM(cents) FROM booking");
  }

  @Test
  void followsExistingAndNewLogs() {
    ReadModelRunner runner = start(model(1));
    assertThat(total()).isEqualTo(75);

    runner.await(signUp("cy", 800));
    assertThat(total()).isEqualTo(875);

    client.log(prefix + "bob").erasures().erase(new Erasures.Selection.Source("account/1"), "r");
    runner.await(prefix + "bob", client.log(prefix + "bob").head().position());
    assertThat(total()).isEqualTo(805);

    runner.close();
    start(model(1));
    assertThat(total()).isEqualTo(805);
    assertThat(resets).containsExactlyInAnyOrder("ada", "bob", "cy");
  }

  @Test
  void twoNewInstancesRebuildEachLogOnceWhileTheOldOneServesWaits() {
    ReadModelRunner old = start(model(1));
    resets.clear();

    var other = CompletableFuture.supplyAsync(() -> start(model(2)));
    ReadModelRunner next = start(model(2));
    var unused = other.join();
    assertThat(total()).isEqualTo(75);
    assertThat(resets).containsExactlyInAnyOrder("ada", "bob");

    old.await(book("ada", 100));
    next.await(signUp("cy", 800));
    assertThat(total()).isEqualTo(975);
    assertThat(old.failure()).isEmpty();
    assertThatThrownBy(() -> start(model(1))).hasMessageContaining("replaced by generation 2");
  }

  @Test
  void expiredEventsInOneLogRefuseTheRebuildOfAll() {
    ReadModelRunner old = start(model(1));
    client.log(prefix + "bob").rules().trim("account/1", 1);

    assertThatThrownBy(() -> start(model(2))).hasMessageContainingAll("-bob'", "skipExpired");
    old.await(book("ada", 100));
    assertThat(total()).isEqualTo(175);

    start(model(2).skipExpired(true));
    assertThat(total()).isEqualTo(105);
  }

  @Test
  void failingEventStopsOnlyItsLogButNoRebuildEndsOnIt() {
    ReadModelRunner runner = start(model(1).awaitTimeout(Duration.ofMillis(1)));
    failingAmount = 13;
    CommandResult failing = book("ada", 13);
    book("bob", 100);

    Eventually.holds("the other log", () -> total() == 175 && runner.blockedBy().isPresent());
    assertThat(runner.blockedBy().orElseThrow()).hasMessageContainingAll("-ada", "a bug");
    assertThat(runner.metrics().orElseThrow().lag()).isPositive();
    assertThatThrownBy(() -> runner.await(failing)).isInstanceOf(DeadlineExceededException.class);

    assertThatThrownBy(() -> start(model(2))).hasMessageContaining("has stopped at an event");
    failingAmount = 0;
    start(model(2));
    assertThat(total()).isEqualTo(188);
  }

  @Test
  void replacedLogFailsAloneAndIsRebuiltAlone() {
    start(model(1)).close();
    resets.clear();
    // What the checkpoint looks like after a restore of that tenant.
    execute(
        "UPDATE varve_generation SET log_identity = RANDOM_UUID() WHERE projection LIKE '%-ada'");
    var identity = client.logs().describe(prefix + "ada").orElseThrow().identity();

    ReadModelRunner runner = start(model(1));

    assertThat(runner.failure().orElseThrow())
        .hasMessageContaining("varve.read-models.bookings.rebuild-for-log=" + identity);
    runner.await(book("bob", 100));

    runner.close();
    failingAmount = 5;
    assertThatThrownBy(() -> start(model(1).rebuildForLog(identity)))
        .hasMessageContaining("has stopped at an event");
    failingAmount = 0;
    start(model(1).rebuildForLog(identity));
    assertThat(total()).isEqualTo(175);
    assertThat(resets).containsExactly("ada");
  }

  @Test
  void changedDefinitionNeedsANewGeneration() {
    refund("ada");
    start(model(1).events(Refunded.class)).close();
    // It has no checkpoint, and would accept any definition.
    client.logs().create(prefix + "cy");

    assertThatThrownBy(() -> start(withRefunds())).hasMessageContaining("without a handler");
    assertThatThrownBy(() -> start(model(1).logs(prefix + "a")))
        .hasMessageContaining("raise its generation");
    assertThatThrownBy(() -> start(model(1).sources("other/")))
        .isInstanceOf(ProjectionException.class)
        .hasMessageContaining("generation");
    assertThat(total()).isEqualTo(75);
  }

  private ReadModel.Builder withRefunds() {
    return model(1)
        .on(
            Refunded.class,
            (refund, event, log, sql) ->
                update(sql, "INSERT INTO booking VALUES (?, ?)", log, -refund.cents()));
  }

  private long refund(String tenant) {
    NewEvent refund = NewEvent.builder("account/1", "Refunded").data("{\"cents\":1}").build();
    return client.log(prefix + tenant).append(refund).orThrow().lastPosition();
  }

  @Test
  void newLogThatBeginsWithAnUnknownTypeIsLeftToANewerRelease() {
    start(model(1)).close();
    client.logs().create(prefix + "cy");
    long position = refund("cy");

    ReadModelRunner old = start(model(1).waitAtStartup(false));
    Eventually.holds("a deferral", () -> !ProjectionRunner.deferrals(client).isEmpty());
    assertThat(old.failure()).isEmpty();

    start(withRefunds());
    old.await(prefix + "cy", position);
    assertThat(total()).isEqualTo(74);
    Eventually.holds("the end of the lag", () -> old.metrics().orElseThrow().lag() == 0);
  }

  @Test
  void logsWithTheLongestNamesHaveTheirOwnCheckpoints() {
    String common = "x".repeat(127 - prefix.length());
    execute("ALTER TABLE booking ALTER tenant VARCHAR(128)");
    signUp(common + "a", 100);
    signUp(common + "b", 2_000);

    start(model(1));

    assertThat(total()).isEqualTo(2_175);
  }

  @Test
  void resetRebuildsEveryLog() {
    ReadModelRunner runner = start(model(1));
    execute("UPDATE booking SET cents = 0");

    runner.reset();

    assertThat(total()).isEqualTo(75);
  }

  @Test
  void resetOfALogIsRetriedAfterALostConnection() {
    AtomicBoolean hasFailed = new AtomicBoolean();

    start(
        model(1)
            .onReset(
                (log, sql) -> {
                  if (!hasFailed.getAndSet(true)) {
                    throw new SQLTransientConnectionException("lost");
                  }
                }));

    assertThat(total()).isEqualTo(75);
  }

  @Test
  void waitForAnotherLogIsRefused() {
    ReadModelRunner ofPrefix = start(model(1));
    ReadModelRunner ofOne =
        start(ReadModel.builder("one", dataSource).sources().on(Booked.class, (b, e, sql) -> {}));
    CommandResult ofTenant = book("ada", 1);
    CommandResult ofClient = Commands.of(client).run(new Book(1));

    assertThatThrownBy(() -> ofOne.await(ofTenant))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(prefix + "ada");
    assertThatThrownBy(() -> ofPrefix.await(ofClient)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> ofPrefix.await(1)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void definitionThatCouldMixTenantsIsRefused() {
    assertThatThrownBy(() -> model(1).onReset(sql -> {}).build())
        .hasMessageContaining("take the log's name");
    assertThatThrownBy(() -> model(1).onErased((notice, sql) -> {}).build())
        .hasMessageContaining("take the log's name");
    assertThatThrownBy(() -> model(1).partitions(2).build()).hasMessageContaining("partitions");
    assertThatThrownBy(() -> model(1).onSwitchOver(1, sql -> {}).build())
        .hasMessageContaining("in place");
  }
}
