package io.varve.spring.shop;

import static io.varve.spring.HealthText.health;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Event;
import io.varve.client.projections.ProjectionRunner;
import io.varve.spring.On;
import io.varve.spring.OnSwitchOver;
import io.varve.spring.ReadModel;
import io.varve.spring.ReadModels;
import io.varve.testing.Eventually;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;

/** New generations and resets of read models. */
@Tag("integration")
class RebuildTest extends ShopTest {
  private static final String SECOND = "varve.read-models.totals.generation=2";

  @ReadModel(name = "totals", sources = "customer/")
  record WithoutReset(JdbcTemplate sql) {
    @On
    void sold(SaleEvent.Sold sold) {}
  }

  @ReadModel(name = "totals", sources = "customer/", generation = 2)
  record Doubled(JdbcTemplate sql) {
    Doubled {
      sql.execute(
          "CREATE TABLE IF NOT EXISTS balance_2 (source VARCHAR(255), name VARCHAR(10), cents BIGINT)");
    }

    @On
    void sold(SaleEvent.Sold sold, Event event) {
      sql.update(
          "INSERT INTO balance_2 VALUES (?, '', ?)",
          event.source(),
          Math.multiplyExact(2, sold.cents()));
    }

    // snippet: spring-switch-over
    @OnSwitchOver(generation = 2)
    void replaceView() {
      sql.execute("CREATE OR REPLACE VIEW balances_report AS SELECT * FROM balance_2");
    }
    // end
  }

  @Test
  void newGenerationRebuildsInPlaceAndEndsTheOldOne() {
    sell("ada", 1);
    jdbc(JdbcTotals.class)
        .run(
            old -> {
              catchUp(old, JdbcTotals.class);
              old.getBean(JdbcTemplate.class).update("UPDATE customer SET cents = 99");
              var ended = old.getBean(ReadModels.class).runner(JdbcTotals.class).done();

              jdbc(JdbcTotals.class)
                  .withPropertyValues(SECOND)
                  .run(
                      context -> {
                        sell("ada", 2);
                        catchUp(context, JdbcTotals.class);
                        assertThat(ended).failsWithin(Eventually.TIMEOUT);
                        assertThat(rows(context, "customer")).containsExactly("ada  3");
                      });
              assertThat(health(old)).startsWith("UP");
            });
    jdbc(JdbcTotals.class)
        .run(
            context ->
                assertThat(context).getFailure().hasStackTraceContaining("was replaced by 2"));
  }

  @Test
  void healthIsDownWhenDatabaseLosesTheRebuild() {
    jdbc(JdbcTotals.class)
        .withPropertyValues(SECOND)
        .run(
            context -> {
              JdbcTemplate sql = context.getBean(JdbcTemplate.class);
              sql.update("UPDATE varve_projection SET live_generation = 1");
              sql.update("DELETE FROM varve_checkpoint");
              sell("ada", 1);
              Eventually.holds(() -> health(context).startsWith("DOWN"));
              assertThat(health(context)).contains("endedProjections={totals=");
            });
  }

  @Test
  void generationWithOwnTablesIsLiveWhenStartupEnds() {
    sell("ada", 1);
    jdbc(JdbcTotals.class)
        .run(
            old ->
                jdbc(Doubled.class)
                    .run(
                        context -> {
                          assertThat(rows(context, "balances_report")).containsExactly("ada  2");
                          assertThat(rows(context, "customer")).as("the old table").hasSize(1);
                          assertThat(
                                  context.getBean(ReadModels.class).runner(Doubled.class).isLive())
                              .isTrue();
                        }));
  }

  @Test
  void firstStartOfLaterGenerationCreatesItsView() {
    jdbc(Doubled.class).run(context -> assertThat(rows(context, "balances_report")).isEmpty());
  }

  @Test
  void rebuildWithParkedSourceGoesLiveOnlyAfterItIsSkipped() {
    sell("ada", 1);
    sell("rich", Long.MAX_VALUE);
    jdbc(JdbcTotals.class).run(old -> catchUp(old, JdbcTotals.class));
    jdbc(Doubled.class)
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("parked sources (1), such as 'customer/rich'"));
    jdbc(Doubled.class)
        .withPropertyValues("varve.read-models.totals.wait-at-startup=false")
        .run(
            context -> {
              ProjectionRunner<?> runner = context.getBean(ReadModels.class).runner(Doubled.class);
              assertThat(runner.isLive()).isFalse();
              Eventually.holds(() -> !runner.skipAll("customer/rich"));
              Eventually.holds(runner::isLive);
              assertThat(rows(context, "balances_report")).containsExactly("ada  2");
            });
  }

  @Test
  void generationThatWouldReuseFilledTablesIsRefused() {
    jdbc(WithoutReset.class)
        .run(
            context ->
                assertThatThrownBy(
                        () -> context.getBean(ReadModels.class).reset(WithoutReset.class))
                    .hasMessageContaining("@OnReset"));
    jdbc(WithoutReset.class)
        .withPropertyValues(SECOND)
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("would apply every event again"));
    jdbc(Doubled.class)
        .withPropertyValues("varve.read-models.totals.generation=3")
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("would apply every event again"));
    jdbc(Doubled.class)
        .withPropertyValues(SECOND)
        .run(
            context ->
                assertThat(context).getFailure().hasStackTraceContaining("remove the property"));
  }

  @Test
  void resetReplaysTheLogAndAcceptsAnotherLog() {
    sell("ada", 1);
    jdbc(JdbcTotals.class)
        .run(
            context -> {
              catchUp(context, JdbcTotals.class);
              context.getBean(JdbcTemplate.class).update("UPDATE customer SET cents = 99");
              context.getBean(ReadModels.class).reset(JdbcTotals.class);
              catchUp(context, JdbcTotals.class);
              assertThat(rows(context, "customer")).containsExactly("ada  1");
            });

    log.logs().create("next-" + name);
    ApplicationContextRunner onOtherLog =
        jdbc(JdbcTotals.class).withPropertyValues("varve.read-models.totals.log=next-" + name);
    onOtherLog.run(
        context ->
            assertThat(context).getFailure().hasStackTraceContaining("has positions of log"));
    onOtherLog
        .withPropertyValues("varve.read-models.totals.reset-at-startup=true")
        .run(context -> assertThat(rows(context, "customer")).isEmpty());
  }

  @Test
  void tablesThatHibernateRecreatesAreFilledAgain() {
    sell("ada", 1);
    for (int start = 0; start < 2; start++) {
      jpa(JpaTotals.class)
          .withPropertyValues("spring.jpa.hibernate.ddl-auto=create-drop")
          .run(
              context -> {
                catchUp(context, JpaTotals.class);
                assertThat(rows(context, "customer")).containsExactly("ada  1");
              });
    }
  }
}
