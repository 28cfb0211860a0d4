package io.varve.readmodels;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Commands;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Eventually;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A projection, a group's consumer and an aggregate, whose erasure handlers delete by source as in
 * the guides. It answers each line of its input with that source's state.
 */
final class BankReaders {
  static final String SCHEMA =
      "CREATE TABLE booking (reader text, account text, version bigint, cents bigint, payee text, PRIMARY KEY (reader, account, version))";

  @EventType("Paid")
  record Paid(long cents, @Nullable String payee) {}

  record Account(long cents, String payees) {
    static final Aggregate<Account> FOLD =
        Aggregate.of(
            Paid.class,
            () -> new Account(0, ""),
            (was, paid) -> new Account(was.cents + paid.cents, was.payees + " " + paid.payee));
  }

  private BankReaders() {}

  /** Takes the target, the database's JDBC URL, and whether to handle field erasures. */
  @SuppressWarnings("try") // The readers work while their block runs.
  public static void main(String[] arguments) throws Exception {
    PrintStream replies = System.out;
    System.setOut(System.err);
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(arguments[1]);
    EventCodec codec = EventCodec.json(EventTypes.of(Paid.class));
    try (VarveClient client =
        VarveClient.builder().target(arguments[0]).deadline(Eventually.TIMEOUT).build()) {
      Projection.Builder<Connection> projection =
          Projection.builder("bookings", JdbcCheckpointStore.of(database).createTables())
              .filter(Filter.types("Paid"))
              .handler(writing(codec))
              .onErased((notice, sql) -> delete(sql, "projection", notice.source()));
      GroupConsumer.Builder consumer =
          GroupConsumer.builder(client, "bookings")
              .createIfMissing(GroupSettings.defaults().withFilter(Filter.types("Paid")))
              .codec(codec)
              .on(Paid.class, (paid, delivered) -> write(database, paid, delivered.event()))
              .onErased((notice, delivered) -> {
                try (Connection sql = database.getConnection()) {
                  delete(sql, "group", notice.source());
                }
              });
      if (Boolean.parseBoolean(arguments[2])) {
        projection.onFieldsErased(writing(codec));
        consumer.onFieldsErased(
            Paid.class, (paid, delivered) -> write(database, paid, delivered.event()));
      }
      Commands commands = Commands.of(client);
      try (var runner = ProjectionRunner.start(client, projection.build());
          var member = consumer.start()) {
        new BufferedReader(new InputStreamReader(System.in, UTF_8))
            .lines()
            .map(source -> commands.load(Account.FOLD, EventSourceId.of(source)))
            .forEach(account -> replies.println(account.cents + account.payees));
      }
    }
  }

  private static TypedHandlers<Connection> writing(EventCodec codec) {
    return TypedHandlers.<Connection>builder(codec)
        .on(Paid.class, (paid, event, sql) -> write(sql, "projection", paid, event))
        .build();
  }

  private static void write(DataSource database, Paid paid, Event event) throws SQLException {
    try (Connection sql = database.getConnection()) {
      write(sql, "group", paid, event);
    }
  }

  private static void write(Connection sql, String reader, Paid paid, Event event)
      throws SQLException {
    try (PreparedStatement upsert =
        sql.prepareStatement(
            "INSERT INTO booking VALUES (?, ?, ?, ?, ?) ON CONFLICT (reader, account, version) DO UPDATE SET payee = excluded.payee")) {
      upsert.setString(1, reader);
      upsert.setString(2, event.source());
      upsert.setLong(3, event.version());
      upsert.setLong(4, paid.cents);
      upsert.setString(5, paid.payee);
      upsert.executeUpdate();
    }
  }

  private static void delete(Connection sql, String reader, String account) throws SQLException {
    try (PreparedStatement delete =
        sql.prepareStatement("DELETE FROM booking WHERE reader = ? AND account = ?")) {
      delete.setString(1, reader);
      delete.setString(2, account);
      delete.executeUpdate();
    }
  }
}
