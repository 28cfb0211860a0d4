package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.postgresql.PGConnection;

/**
 * An event table in PostgreSQL, with a connection and prepared statements per thread. Events have
 * one tag, so it is a column with a B-tree, which returns a tag's events in order without a sort.
 */
public final class PostgresCommands implements CommandDriver.Store {
  private static final String COLUMNS = "(source, version, tag, type, source_type, data)";
  private static final String SELECT =
      "SELECT position, source, version, tag, type, source_type, recorded, data FROM events ";

  private record Session(
      PreparedStatement bySource, PreparedStatement byTag, PreparedStatement insert) {}

  private final Connection admin;
  private final List<Session> sessions = new ArrayList<>();
  private final Map<String, Integer> versions = new ConcurrentHashMap<>();

  private PostgresCommands(String url, String password) throws SQLException {
    admin = DriverManager.getConnection(url, "postgres", password);
    execute(
        """
        CREATE TABLE IF NOT EXISTS events (
          position bigint GENERATED ALWAYS AS IDENTITY, recorded timestamptz DEFAULT now(),
          version integer, source text, tag text, type text, source_type text, data bytea)
        """);
    for (int thread = 0; thread < CommandDriver.THREADS; thread++) {
      Connection connection = DriverManager.getConnection(url, "postgres", password);
      sessions.add(
          new Session(
              connection.prepareStatement(SELECT + "WHERE source = ? ORDER BY version"),
              connection.prepareStatement(SELECT + "WHERE tag = ? ORDER BY position"),
              connection.prepareStatement(
                  "INSERT INTO events "
                      + COLUMNS
                      + " VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (source, version) DO NOTHING")));
    }
  }

  /** Runs a {@link CommandDriver}. Arguments: JDBC URL, password file, number of sources. */
  public static void main(String[] args) throws Exception {
    String password = Files.readString(Path.of(args[1]));
    new CommandDriver(new PostgresCommands(args[0], password), Integer.parseInt(args[2])).serve();
  }

  @Override
  public void fill(List<CommandDriver.Row> rows) throws SQLException, IOException {
    StringBuilder text = new StringBuilder();
    for (CommandDriver.Row row : rows) {
      String version = Integer.toString(row.version());
      String data = Payment.random().json();
      text.append(
              String.join(
                  "\t", row.source(), version, row.tag(), Payment.TYPE, Payment.SOURCE_TYPE, data))
          .append('\n');
    }
    admin
        .unwrap(PGConnection.class)
        .getCopyAPI()
        .copyIn("COPY events " + COLUMNS + " FROM STDIN", new StringReader(text.toString()));
  }

  @Override
  public void finishFill() throws SQLException {
    execute("ALTER TABLE events ADD PRIMARY KEY (position), ADD UNIQUE (source, version)");
    execute("CREATE INDEX ON events (tag, position)");
    execute("VACUUM (ANALYZE) events");
    execute("CHECKPOINT");
  }

  @Override
  public int loadSource(int thread, String source) throws SQLException {
    return load(sessions.get(thread).bySource(), source);
  }

  @Override
  public int loadTag(int thread, String tag) throws SQLException {
    return load(sessions.get(thread).byTag(), tag);
  }

  @Override
  public boolean loadAndAppend(int thread, String source, String tag) throws SQLException {
    return insert(thread, source, loadSource(thread, source) + 1, tag);
  }

  /** Uses sources of its own, so that {@link #loadAndAppend} does not outdate the cache. */
  @Override
  public boolean decideOnCachedState(int thread, String source, String tag) throws SQLException {
    String own = source + "/cached";
    Integer cached = versions.remove(own);
    int version = 1 + (cached != null ? cached : loadSource(thread, own));
    boolean inserted = insert(thread, own, version, tag);
    if (inserted) {
      versions.put(own, version);
    }
    return inserted;
  }

  private boolean insert(int thread, String source, int version, String tag) throws SQLException {
    PreparedStatement insert = sessions.get(thread).insert();
    insert.setString(1, source);
    insert.setInt(2, version);
    insert.setString(3, tag);
    insert.setString(4, Payment.TYPE);
    insert.setString(5, Payment.SOURCE_TYPE);
    insert.setBytes(6, Payment.random().json().getBytes(UTF_8));
    return insert.executeUpdate() == 1;
  }

  private static int load(PreparedStatement query, String key) throws SQLException {
    query.setString(1, key);
    int events = 0;
    try (ResultSet rows = query.executeQuery()) {
      while (rows.next()) {
        if (rows.getString("type").equals(Payment.TYPE) && rows.getBytes("data").length > 0) {
          events++;
        }
      }
    }
    return events;
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = admin.createStatement()) {
      statement.execute(sql);
    }
  }
}
