package io.varve.example.orders.billing;

import io.varve.client.VarveClient;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.serialization.EventCodec;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

@Configuration
class BillingConfiguration {
  @Bean
  Clock clock() {
    return Clock.systemUTC();
  }

  /** With a new generation, the instance rebuilds the table before it serves requests. */
  @Bean
  ProjectionRunner<Connection> invoices(
      VarveClient varve,
      EventCodec codec,
      DataSource database,
      @Value("${invoices.generation}") int generation)
      throws Exception {
    InvoiceTable table = new InvoiceTable("invoice_" + generation);
    table.create(new JdbcTemplate(database));
    var handlers =
        TypedHandlers.<Connection>builder(codec)
            .on(Invoiced.class, table::insert)
            .deferUnknownTypes()
            .build();
    var projection =
        Projection.builder("invoices", JdbcCheckpointStore.of(database).createTables())
            .generation(generation)
            .partitions(1)
            .filter(handlers.filter().under(Subscription.PREFIX))
            .handler(handlers)
            .onErased(table::erase)
            .build();
    var runner = ProjectionRunner.start(varve, projection);
    if (!runner.isLive()) {
      runner.await(varve.head().position(), Duration.ofHours(1));
      runner.switchOver(Duration.ofMinutes(1), table::replaceView);
    }
    return runner;
  }
}
