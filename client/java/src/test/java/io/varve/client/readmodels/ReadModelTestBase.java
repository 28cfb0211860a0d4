package io.varve.client.readmodels;

import io.varve.client.RealNode;
import io.varve.client.RealNodes;
import io.varve.client.VarveClient;
import io.varve.client.internal.JdbcStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Gives each test a log and a database of its own. */
abstract class ReadModelTestBase {
  @RegisterExtension static final RealNodes NODES = new RealNodes();

  final JdbcDataSource dataSource = new JdbcDataSource();
  private final List<ReadModelRunner> runners = new CopyOnWriteArrayList<>();
  VarveClient client = NODES.of(getClass()).client();

  @BeforeEach
  void createLogAndDatabase() {
    replaceLog();
    dataSource.setURL("jdbc:h2:mem:" + client.logName() + ";DB_CLOSE_DELAY=-1");
  }

  @AfterEach
  void closeAll() {
    runners.forEach(ReadModelRunner::close);
    execute("SHUTDOWN");
  }

  /** Continues on a new log, which a read model cannot distinguish from a restored one. */
  void replaceLog() {
    String name = RealNode.unique("log");
    client.logs().create(name);
    client = client.log(name);
  }

  ReadModelRunner closeLater(ReadModelRunner runner) {
    runners.add(runner);
    return runner;
  }

  void execute(String statement) {
    try (Connection connection = dataSource.getConnection()) {
      JdbcStatements.update(connection, statement);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  long number(String query) {
    try (Connection connection = dataSource.getConnection()) {
      return JdbcStatements.number(connection, query);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
