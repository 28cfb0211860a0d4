package bank;

import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregates;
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
      Step1.run(varve);
      Step2.run(varve);
      Aggregates<Account> accounts = Step3.accounts(varve);
      Step3.run(accounts);
      Step4.run(varve, database);
      Step5.run(varve, accounts);
    }
  }
}
