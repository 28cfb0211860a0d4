package bank;

import bank.AccountEvent.MoneyDeposited;
import bank.AccountEvent.MoneyWithdrawn;
import bank.AccountEvent.VoucherRedeemed;
import io.varve.client.VarveClient;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;

final class Step4 {
  static void run(VarveClient varve, DataSource database) throws SQLException {
    TypedHandlers<Connection> handlers =
        TypedHandlers.<Connection>builder(EventCodec.json(EventTypes.of(AccountEvent.class)))
            .deferUnknownTypes()
            .on(MoneyDeposited.class, (e, recorded, sql) -> book(sql, e.account(), e.amount()))
            .on(MoneyWithdrawn.class, (e, recorded, sql) -> book(sql, e.account(), -e.amount()))
            .on(VoucherRedeemed.class, (e, recorded, sql) -> book(sql, e.account(), e.amount()))
            .build();
    Projection<Connection> bookings =
        Projection.builder("bookings", JdbcCheckpointStore.of(database).createTables())
            .filter(handlers.filter().under(AccountId.PREFIX))
            .handler(handlers)
            .build();

    try (Connection connection = database.getConnection();
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE IF NOT EXISTS booking (account VARCHAR(100), amount BIGINT)");
      try (var runner = ProjectionRunner.start(varve, bookings)) {
        runner.await(varve.head().position(), Duration.ofMinutes(1));
      }
      ResultSet rows =
          sql.executeQuery("SELECT account, SUM(amount) FROM booking GROUP BY account ORDER BY 1");
      while (rows.next()) {
        System.out.println(rows.getString(1) + " has " + rows.getLong(2));
      }
    }
  }

  private static void book(Connection sql, AccountId account, long amount) throws SQLException {
    try (PreparedStatement insert = sql.prepareStatement("INSERT INTO booking VALUES (?, ?)")) {
      insert.setString(1, account.value());
      insert.setLong(2, amount);
      insert.executeUpdate();
    }
  }
}
