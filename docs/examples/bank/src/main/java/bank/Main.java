package bank;

import io.varve.client.VarveClient;
import io.varve.client.commands.Commands;
import java.sql.SQLException;
import org.h2.jdbcx.JdbcDataSource;

public final class Main {
  public static void main(String[] arguments) throws SQLException {
    String target = arguments.length > 0 ? arguments[0] : "127.0.0.1:4700";
    String log = "bank-" + System.currentTimeMillis();
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + log + ";DB_CLOSE_DELAY=-1");

    try (VarveClient varve = VarveClient.builder().target(target).log(log).build()) {
      varve.logs().create(log);
      Commands commands = Commands.of(varve);
      Step1.run(commands);
      Step2.run(commands);
      Step3.run(commands);
      Step4.run(varve, database);
      Step5.run(varve, commands);
    }
  }
}
