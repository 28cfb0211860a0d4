package io.varve.example.orders.billing;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import java.sql.Connection;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** One generation of the invoices' read model. Readers use the view {@code invoice}. */
record InvoiceTable(String name) {
  void create(JdbcTemplate sql) {
    sql.execute(
        "CREATE TABLE IF NOT EXISTS "
            + name
            + " (source VARCHAR(512), version BIGINT, number INT, cents BIGINT, PRIMARY KEY (source, version))");
    if (sql.queryForList(
            "SELECT 1 FROM information_schema.views WHERE LOWER(table_name) = 'invoice'")
        .isEmpty()) {
      sql.execute("CREATE OR REPLACE VIEW invoice AS SELECT * FROM " + name);
    }
  }

  void insert(Invoiced invoiced, Event event, Connection transaction) {
    sql(transaction)
        .update(
            "INSERT INTO " + name + " VALUES (?, ?, ?, ?)",
            event.source(),
            event.version(),
            invoiced.number(),
            invoiced.cents());
  }

  void erase(ErasureNotice notice, Connection transaction) {
    JdbcTemplate sql = sql(transaction);
    String rows = " FROM " + name + " WHERE source = ?";
    for (long version : sql.queryForList("SELECT version" + rows, Long.class, notice.source())) {
      if (notice.covers(notice.source(), version)) {
        sql.update("DELETE" + rows + " AND version = ?", notice.source(), version);
      }
    }
  }

  void replaceView(Connection transaction) {
    sql(transaction).execute("CREATE OR REPLACE VIEW invoice AS SELECT * FROM " + name);
  }

  private static JdbcTemplate sql(Connection transaction) {
    return new JdbcTemplate(new SingleConnectionDataSource(transaction, true));
  }
}
