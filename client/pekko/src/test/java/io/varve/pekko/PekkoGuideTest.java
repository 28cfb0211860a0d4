package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.cli.Cli;
import io.varve.cli.access.SecuredNodes;
import io.varve.client.ErasureNotice;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Manual;
import io.varve.testing.ProgramRun;
import io.varve.testing.SnippetPage;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs docs/pekko.md against a cluster with TLS and tokens. */
@Tag("integration")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PekkoGuideTest {
  private static final String DATABASE = "guide";

  @RegisterExtension private final Systems systems = new Systems();

  private Path directory;
  private SecuredNodes cluster;

  @BeforeAll
  void startCluster(@TempDir Path directory) throws IOException {
    this.directory = directory;
    cluster = new SecuredNodes(directory);
    run(Manual.snippet("pekko-logs"));
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  /** Runs a block of the guide as the administrator, and returns the last command's output. */
  private String run(String snippet) throws IOException {
    Cli cli = cluster.cli();
    String output = "";
    for (String line : snippet.lines().toList()) {
      Cli.Result result = cli.run(line.replaceAll("^varve |'", "").split(" ", -1));
      assertThat(result.exit()).as(result.toString()).isZero();
      output = result.out().strip();
    }
    return output;
  }

  private String configuration(String token) {
    return Manual.snippet("pekko-config")
            .replace("com.example.Account", Account.class.getName())
            .replace("127.0.0.1:4700,127.0.0.1:4701,127.0.0.1:4702", cluster.nodes.addresses())
        + Manual.snippet("pekko-security").replace("/etc/varve", directory + "/secrets/client")
        + Manual.snippet("pekko-notices")
        + Session.CONFIG
        + "VARVE_TOKEN = \""
        + token
        + "\"\n";
  }

  private ActorSystem<Void> start(Config config) {
    ActorSystem<Void> system = Adapter.toTyped(systems.start(config));
    Supplier<Session> sessions = () -> new Session(DATABASE);
    Entity.await(JdbcProjection.createTablesIfNotExists(sessions, system).toCompletableFuture());
    // snippet: pekko-projection
    var events =
        EventSourcedProvider.eventsBySlices(
            system, VarveReadJournal.IDENTIFIER, "Account", 0, 1023);
    var projection =
        JdbcProjection.exactlyOnce(
            ProjectionId.of("deposits", "all"),
            events,
            sessions,
            () -> JdbcHandler.fromFunction(this::handle),
            system);
    system.systemActorOf(ProjectionBehavior.create(projection), "deposits", Props.empty());
    // end
    return system;
  }

  // snippet: pekko-handler
  void handle(Session session, EventEnvelope<Object> envelope) {
    String account = envelope.persistenceId();
    if (envelope.getEvent() instanceof Account.Deposited deposited) {
      session.update("INSERT INTO deposits VALUES (?, ?)", account, deposited.amount());
    } else if (envelope.getEvent() instanceof ErasureNotice) {
      session.update("DELETE FROM deposits WHERE account = ?", account);
    }
  }

  // end

  private static long deposit(ActorSystem<Void> system, int times) {
    ActorRef<Account.Deposit> account =
        Adapter.spawnAnonymous(Adapter.toClassic(system), new Account("42"));
    long balance = 0;
    for (int i = 0; i < times; i++) {
      CompletionStage<Long> reply =
          AskPattern.ask(
              account, to -> new Account.Deposit(100, to), Eventually.TIMEOUT, system.scheduler());
      balance = Entity.await(reply.toCompletableFuture());
    }
    return balance;
  }

  private static void awaitProjectedTotal(String total) {
    Eventually.holds(
        "the total " + total,
        () -> Session.query(DATABASE, "SELECT SUM(amount) FROM deposits").contains(total));
  }

  @Test
  void accountIsPersistedProjectedAndErased() throws Exception {
    try (Session session = new Session(DATABASE)) {
      session.update("CREATE TABLE deposits (account VARCHAR, amount BIGINT)");
    }
    Config config = ConfigFactory.parseString(configuration(run(Manual.snippet("pekko-token"))));

    ActorSystem<Void> first = start(config);
    assertThat(deposit(first, 120)).isEqualTo(12_000);
    awaitProjectedTotal("12000");
    assertThat(run(Manual.snippet("pekko-read"))).contains("Deposited", "{\"amount\":100}");
    Systems.stop(Adapter.toClassic(first));

    ActorSystem<Void> second = start(config);
    assertThat(deposit(second, 1)).isEqualTo(12_100);
    awaitProjectedTotal("12100");

    run(Manual.snippet("pekko-erase"));
    assertThat(deposit(second, 1)).isEqualTo(100);
    awaitProjectedTotal("100");

    Entity other = new Entity(Adapter.toClassic(second), "Other|1");
    other.persist(1, 2, 3);
    other.snapshot();
    other.deleteEvents(3);
    String trimToken =
        run(Manual.snippet("pekko-trim").replaceAll("(?s).*\\$\\((varve [^)]*)\\).*", "$1"));
    assertThat(trim(trimToken, "7d")).contains("trimmed 0 events");
    assertThat(trim(trimToken, "0s")).contains("trimmed 3 events").doesNotContain("No snapshots");
    assertThat(new Entity(Adapter.toClassic(second), "Other|1").state()).isEqualTo("123");
    String eventsOnly = run("access create old-trim --rights read,rules --log bank");
    other.persist(4);
    other.snapshot();
    other.deleteEvents(4);
    assertThat(trim(eventsOnly, "0s"))
        .contains("No snapshots are trimmed", "keep their deleted events", "trimmed 0 events");
  }

  @Test
  void tokenThatCannotReadDeletionsFailsTheRecovery() throws IOException {
    String token =
        run(
            "access create carts --rights read,append --log bank --log bank-snapshots --prefix Cart|");
    var system = systems.start(ConfigFactory.parseString(configuration(token)));
    new Entity(system, "Cart|1").persist("1");

    assertThatThrownBy(new Entity(system, "Cart|1")::state)
        .hasMessageContaining("pekko-deleted/Cart|1");
  }

  private String trim(String token, String age) throws IOException, InterruptedException {
    String line = Manual.snippet("pekko-trim").lines().toList().get(1).replace("7d", age);
    Path file = Files.writeString(directory.resolve("application.conf"), configuration(token));
    List<String> command = QuickJava.command(List.of("-Dconfig.file=" + file));
    command.addAll(List.of(line.replace("java -cp service.jar ", "").split(" ", -1)));
    ProgramRun trim = ProgramRun.of(directory, Eventually.TIMEOUT, command.toArray(String[]::new));
    assertThat(trim.exit()).as(trim.output()).isZero();
    return trim.output();
  }

  @Test
  void trimRefusesAnAgeWithoutAUnit() throws Exception {
    List<String> command = QuickJava.command(List.of());
    command.addAll(List.of(TrimDeleted.class.getName(), "7"));

    ProgramRun trim = ProgramRun.of(directory, Eventually.TIMEOUT, command.toArray(String[]::new));

    assertThat(trim.exit()).isEqualTo(2);
    assertThat(trim.output()).contains("such as 7d");
  }

  @Test
  void guideShowsThisCode() throws IOException {
    Path sources = Checkout.file("client/pekko/src/test/java/io/varve/pekko");

    SnippetPage.assertShows(
        Checkout.file("docs/pekko.md"),
        sources.resolve("Account.java"),
        sources.resolve("PekkoGuideTest.java"));
  }
}
