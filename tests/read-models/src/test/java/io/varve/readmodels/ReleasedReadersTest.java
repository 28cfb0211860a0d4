package io.varve.readmodels;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.databases.PostgresServer;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The Java client of 0.8 meets a field erasure, and this build continues where it has stopped. */
@Tag("faults")
@Timeout(900)
class ReleasedReadersTest {
  private static final String ACCOUNT = "account/1";

  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private record Readers(Process process, Path output) implements AutoCloseable {
    String state() throws IOException {
      process.outputWriter(UTF_8).append(ACCOUNT + "\n").flush();
      return process.inputReader(UTF_8).readLine();
    }

    boolean reportsRemedy(String reader) throws IOException {
      return Files.readString(output)
          .lines()
          .anyMatch(line -> line.contains(reader) && line.matches("(?i).*field.*upgrade.*"));
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }

  private Readers start(List<String> command, String name) throws IOException {
    Path output = directory.resolve(name + ".log");
    return new Readers(new ProcessBuilder(command).redirectError(output.toFile()).start(), output);
  }

  @Test
  void releasedReadersStopWithTheRemedyAndLoseNoRow() throws Exception {
    String released = new ReleasedClients("34a0aa8").classPath();
    String url = "jdbc:" + POSTGRES.createDatabase("bank");
    JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(url));
    sql.execute(BankReaders.SCHEMA);
    try (TestCluster node = TestCluster.whole(directory.resolve("node"), 1).start().awaitReady();
        VarveClient client =
            VarveClient.builder().target(node.target()).deadline(Eventually.TIMEOUT).build()) {
      String main = BankReaders.class.getName();
      List<String> command = Client.java(main, node.target(), url, "false");
      command.set(command.indexOf("-cp") + 1, released);
      pay(client, 5, "Ada");
      pay(client, 7, "Bob");

      try (Readers old = start(command, "old")) {
        awaitRows(sql, "5 Ada", "7 Bob");
        assertThat(old.state()).isEqualTo("12 Ada Bob");

        var account = new Erasures.Selection.Source(ACCOUNT);
        client.erasures().eraseFields(account, ErasedFields.data("/payee"), "request");
        pay(client, 1, "Cy");

        Eventually.holds("the projection's error", () -> old.reportsRemedy("bookings/1"));
        Eventually.holds("the consumer's error", () -> old.reportsRemedy("group bookings"));
        assertThat(old.state()).isEqualTo("13 null null Cy");
        awaitRows(sql, "5 Ada", "7 Bob");
      }

      try (Readers current = start(Client.java(main, node.target(), url, "true"), "new")) {
        awaitRows(sql, "5 erased", "7 erased", "1 Cy");
        assertThat(current.state()).isEqualTo("13 null null Cy");
        assertThat(client.groups().describe("bookings").parkedSources()).isZero();
      }
    }
  }

  private static void pay(VarveClient client, long cents, String payee) {
    String data = "{\"cents\":%d,\"payee\":\"%s\"}".formatted(cents, payee);
    client.append(NewEvent.builder(ACCOUNT, "Paid").data(data).build()).orThrow();
  }

  private static void awaitRows(JdbcTemplate sql, String... expected) {
    String query =
        "SELECT cents || ' ' || coalesce(payee, 'erased') FROM booking WHERE reader = ? ORDER BY version";
    for (String reader : List.of("projection", "group")) {
      var _ =
          Eventually.value(
              () -> sql.queryForList(query, String.class, reader), List.of(expected)::equals);
    }
  }
}
