package io.varve.faults.projections;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.JdbcStatements;
import io.varve.testing.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import javax.sql.DataSource;

/** The table {@code line}, which has a row for each event of the tenants. */
record Lines(VarveClient client, DataSource database) {
  void awaitReplay(Duration timeout) throws SQLException {
    List<String> replay = new ArrayList<>();
    for (var log : client.logs().list(ShopInstance.PREFIX)) {
      try (EventStream events = client.log(log.name()).read(ReadOptions.builder().build())) {
        events.stream()
            .filter(event -> !event.isErased() && !event.isErasureNotice())
            .forEach(
                event -> replay.add(log.name() + " " + event.source() + " " + event.version()));
      }
    }
    String lines = "SELECT concat_ws(' ', log, source, version) FROM line";
    Eventually.holds(
        "the replay's rows",
        timeout,
        () -> new HashSet<>(rows(lines)).equals(new HashSet<>(replay)));
    assertThat(rows(lines)).doesNotHaveDuplicates();
  }

  List<String> rows(String sql) throws SQLException {
    try (Connection connection = database.getConnection()) {
      return JdbcStatements.query(connection, row -> row.getString(1), sql);
    }
  }
}
