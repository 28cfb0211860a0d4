package io.varve.spring.shop;

import io.varve.client.VarveClient;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.spring.ReadModels;
import io.varve.testing.Eventually;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Base class of tests that run a shop's application, each on a log and database of its own. */
@VarveTest
abstract class ShopTest {
  @EnableAutoConfiguration
  static class WithJpa {}

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
        "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration"
      })
  static class WithJdbc {}

  final String name = "shop-" + UUID.randomUUID();
  VarveClient log;
  Commands commands;
  private String target;

  @BeforeEach
  void createLog(EmbeddedVarve varve) {
    varve.client().logs().create(name);
    target = varve.target();
    log = varve.client().log(name);
    commands = Commands.of(log);
  }

  ApplicationContextRunner jdbc(Class<?>... beans) {
    return application(WithJdbc.class).withUserConfiguration(beans);
  }

  ApplicationContextRunner jpa(Class<?>... beans) {
    return application(WithJpa.class)
        .withUserConfiguration(beans)
        .withPropertyValues("spring.jpa.hibernate.ddl-auto=update");
  }

  private ApplicationContextRunner application(Class<?> configuration) {
    return new ApplicationContextRunner()
        .withUserConfiguration(configuration)
        .withPropertyValues(
            "varve.target=" + target,
            "varve.log=" + name,
            "spring.datasource.url=jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
  }

  /** Returns the property that makes a test's waits outlast a busy machine. */
  static String longAwaitTimeout() {
    return "varve.read-models.totals.await-timeout=" + Eventually.TIMEOUT;
  }

  CommandResult sell(String customer, long cents) {
    return commands.run(new Append(customer, new SaleEvent.Sold(cents)));
  }

  /** Waits for the log's head, and returns the parked sources. */
  Set<String> catchUp(ApplicationContext context, Class<?> readModel) {
    return context
        .getBean(ReadModels.class)
        .runner(readModel)
        .await(log.head().position(), Eventually.TIMEOUT)
        .parked();
  }

  static List<String> rows(ApplicationContext context, String table) {
    return context
        .getBean(JdbcTemplate.class)
        .query(
            "SELECT source, name, cents FROM " + table + " ORDER BY source",
            (row, number) ->
                row.getString(1).replace("customer/", "")
                    + " "
                    + row.getString(2)
                    + " "
                    + row.getLong(3));
  }
}
