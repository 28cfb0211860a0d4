package io.varve.example.orders.billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.command.ExitCode;
import io.varve.client.Erasures;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.Rule;
import io.varve.client.VarveClient;
import io.varve.client.commands.Commands;
import io.varve.client.commands.EventSourceId;
import io.varve.client.groups.Delivered;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.example.disputes.PaymentDisputed;
import io.varve.example.orders.OrdersApplication;
import io.varve.example.orders.StockEvent;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import io.varve.spring.GroupHandler;
import io.varve.spring.ReadModels;
import io.varve.testing.Eventually;
import io.varve.testing.databases.PostgresServer;
import io.varve.testkit.AwaitGroup;
import io.varve.testkit.EmbeddedVarve;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.HttpStatus;

/** Runs the example for two years on the test kit's clock, with the manual's housekeeping rules. */
class ServiceLifeTest {
  private static final long CENTS = 900;
  private static final List<Rule> HOUSEKEEPING =
      List.of(
          Rule.under("presence/").withMaxAge(Duration.ofHours(1)).withNewestPerKey(),
          Rule.under("_varve/tokens").withMaxAge(Duration.ofDays(30)),
          Rule.under("$projection/").withMaxCount(1_000),
          Rule.under("_varve/timers/").withMaxAge(Duration.ofDays(30)));

  /** What the next release adds: a type, whose handler ends the subscription. */
  record SecondRelease(Commands commands) {
    static final EventCodec CODEC =
        EventCodec.json(EventTypes.of(StockEvent.class, BillingEvent.class, PaymentDisputed.class));

    @Bean
    static EventCodec secondCodec() {
      return CODEC;
    }

    @GroupHandler("billing")
    void cancel(PaymentDisputed disputed, Delivered delivered) {
      delivered.execute(commands, new Cancel(EventSourceId.of(delivered.event().source())));
    }
  }

  private final EmbeddedVarve node = EmbeddedVarve.start();

  /** Oldest first. */
  private final Deque<ConfigurableApplicationContext> instances = new ArrayDeque<>();

  private final Set<String> active = new HashSet<>();
  private final Map<String, Integer> monthsOwed = new HashMap<>();
  private String databaseUrl = "jdbc:h2:mem:life;DB_CLOSE_DELAY=-1";
  private VarveClient log = node.client().log("shop");

  @AfterEach
  void stop() {
    instances.forEach(ConfigurableApplicationContext::close);
    node.close();
  }

  @Nested
  @Tag("system")
  class OnPostgres {
    @RegisterExtension static final PostgresServer SERVER = new PostgresServer();

    @Test
    void billsTheSame(@TempDir Path backups) {
      databaseUrl = "jdbc:" + SERVER.createDatabase("life");
      checkBilling(backups);
    }
  }

  @Test
  @Tag("integration")
  void billsEachCustomerOnceAMonth(@TempDir Path backups) {
    checkBilling(backups);
  }

  private void checkBilling(Path backups) {
    node.client().logs().create(log.logName());
    HOUSEKEEPING.forEach(log.rules()::set);
    log.append(NewEvent.builder("presence/ada", "Seen").build());
    startInstance(Map.of());
    // Begin on a day that every month has.
    ZonedDateTime now = ZonedDateTime.now(node.clock());
    node.advanceClock(Duration.between(now, now.plusMonths(1).withDayOfMonth(1)));
    List.of("ada", "bob", "cy", "di", "ed", "flo", "ivy").forEach(this::subscribe);
    passMonths(4);
    eraseACustomer();
    passMonths(4);
    awaitHousekeeping();
    subscribe("gus");
    cancelAfterTheTimerHasFired();
    passMonths(3);
    deploySecondRelease();
    passMonths(3);
    rebuild();
    passMonths(3);
    restore(backups.toString());
    passMonths(3);

    assertThat(api().invoices("ada")).hasSize(1 + 24);
  }

  private void eraseACustomer() {
    awaitHousekeeping();
    log.erasures().erase(new Erasures.Selection.Source(Subscription.PREFIX + "bob"), "request-1");
    active.remove("bob");
    monthsOwed.put("bob", 0);
    // This erases only the sign-up, and leaves the timer and the invoices.
    log.erasures()
        .erase(new Erasures.Selection.Matching(Filter.tags("email:ivy@example.com")), "request-2");
    active.remove("ivy");
  }

  private void cancelAfterTheTimerHasFired() {
    assertBilled();
    instances.getLast().stop();
    active.remove("cy");
    advanceMonth();
    api().cancel("cy");
    instances.getLast().start();
  }

  private void deploySecondRelease() {
    // Only the old release is consuming, so it is certain to receive the first dispute.
    dispute("di");
    Eventually.holds(() -> !log.groups().describe("billing").failing().isEmpty());
    var old = instances.getFirst().getBean("varveHealthIndicator", HealthIndicator.class);
    Eventually.holds(() -> String.valueOf(old.health()).contains("deferredProjections={invoices="));
    assertThat(old.health()).asString().startsWith("UP");
    startInstance(Map.of(), SecondRelease.class);
    dispute("ed");
    passMonths(1);
    instances.removeFirst().close();
  }

  private void rebuild() {
    awaitHousekeeping();
    // Only a rebuild can bring these rows back.
    api().table().deleteAllInBatch();
    startInstance(Map.of("varve.read-models.invoices.reset-at-startup", true), SecondRelease.class);
    instances.removeFirst().close();
  }

  /** Undoes a mistake. The restore also cuts a month's renewals, which must happen again. */
  private void restore(String backups) {
    // Not a time: a restore distrusts those of a clock that is ahead.
    long beforeMistake = log.head().position();
    advanceMonth();
    AwaitGroup.done(log, "billing");
    api().cancel("ada");
    awaitHousekeeping();
    instances.removeFirst().close();
    varve("backup", backups);
    varve(
        "log",
        "restore",
        backups,
        "--from=shop",
        "--as=restored",
        "--exact",
        "--pause-timers",
        "--until-position=" + beforeMistake);
    varve("log", "drop", "shop", "--yes");

    log = node.client().log("restored");
    startInstance(
        Map.of("varve.read-models.invoices.rebuild-for-log", log.head().logIdentity()),
        SecondRelease.class);
    advanceMonth();
    AwaitGroup.done(log, "billing");
    assertThat(replay("flo")).as("while timers are paused").hasSize(monthsOwed.get("flo") - 2);

    varve("timer", "resume", "--log=restored");
    Eventually.holds(() -> active.stream().allMatch(id -> replay(id).size() >= monthsOwed.get(id)));
    subscribe("hal");
  }

  private void passMonths(int count) {
    assertBilled();
    for (int i = 0; i < count; i++) {
      advanceMonth();
      assertBilled();
    }
  }

  private void advanceMonth() {
    ZonedDateTime now = ZonedDateTime.now(node.clock());
    node.advanceClock(Duration.between(now, now.plusMonths(1)));
    active.forEach(id -> monthsOwed.merge(id, 1, Integer::sum));
  }

  private void assertBilled() {
    AwaitGroup.done(log, "billing");
    ProjectionRunner<?> invoices =
        instances.getLast().getBean(ReadModels.class).runner(InvoiceTable.class);
    assertThat(invoices.await(log.head().position(), Eventually.TIMEOUT).parked()).isEmpty();
    monthsOwed.forEach((id, months) ->
        assertThat(api().invoices(id))
            .as("%s at %s", id, node.clock().instant())
            .isEqualTo(
                IntStream.rangeClosed(1, months).mapToObj(n -> new Invoiced(n, CENTS)).toList())
            .isEqualTo(replay(id)));
  }

  private List<Invoiced> replay(String id) {
    try (EventStream events = log.read(ReadOptions.ofSource(Subscription.PREFIX + id))) {
      return events.stream()
          .flatMap(event -> SecondRelease.CODEC.decode(event).as(Invoiced.class).stream())
          .toList();
    }
  }

  private void awaitHousekeeping() {
    Eventually.holds(() -> HOUSEKEEPING.stream().allMatch(rule -> log.rules().preview(rule) == 0));
    try (EventStream events =
        log.read(
            ReadOptions.builder()
                .source("_varve/timers/" + Subscription.PREFIX + "ada")
                .tellMissing()
                .build())) {
      assertThat(events.stream()).anyMatch(Event::isMissing);
    }
  }

  private void subscribe(String id) {
    var response = api().subscribe(id, new BillingController.SignUp(id + "@example.com", CENTS));
    assertThat(response.getStatusCode()).isEqualTo(HttpStatus.CREATED);
    active.add(id);
    monthsOwed.put(id, 1);
  }

  private void dispute(String id) {
    log.append(SecondRelease.CODEC.encode(Subscription.PREFIX + id, new PaymentDisputed()).build());
    active.remove(id);
  }

  private void startInstance(Map<String, Object> properties, Class<?>... additions) {
    instances.add(
        new SpringApplicationBuilder(OrdersApplication.class)
            .sources(additions)
            .web(WebApplicationType.NONE)
            .initializers((GenericApplicationContext context) ->
                context.registerBean(
                    "testClock", Clock.class, node::clock, bean -> bean.setPrimary(true)))
            .properties(properties)
            .run(
                "--varve.target=" + node.target(),
                "--varve.log=" + log.logName(),
                "--spring.datasource.url=" + databaseUrl,
                "--spring.main.banner-mode=off"));
  }

  private BillingController api() {
    return instances.getLast().getBean(BillingController.class);
  }

  private void varve(String... arguments) {
    Cli.Result result = new Cli().with("VARVE_TARGET", node.target()).run(arguments);
    assertThat(result.exit()).as("%s", result).isEqualTo(ExitCode.DONE.code());
  }
}
