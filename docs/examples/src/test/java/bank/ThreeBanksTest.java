package bank;

import static org.assertj.core.api.Assertions.assertThat;

import bank.AccountEvent.MoneyDeposited;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Manual;
import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.TypeScriptPackage;
import io.varve.testkit.AwaitGroup;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs the TypeScript and Python tutorials' banks in a copy, alone and beside the Java one. */
@Tag("system")
@VarveTest
@Isolated
class ThreeBanksTest {
  private static final AccountId ADA = AccountId.named("ada");
  private static final AccountId BOB = AccountId.named("bob");

  @TempDir Path copy;
  private Path express;
  private Path fastApi;

  @BeforeEach
  void copyProjects() throws Exception {
    TypeScriptPackage.copy(copy);
    express = TypeScriptPackage.copyBankExample(copy);
    fastApi = express.resolveSibling("bank-fastapi");
    Programs.run(List.of("cp", "-r", PythonPackage.HOME.toString(), copy + "/client"));
    Path example = Checkout.file("docs/examples/bank-fastapi");
    Programs.run(List.of("sh", "-c", "mkdir $1 && cp -r $0/* $1", "" + example, "" + fastApi));
  }

  @Test
  void typeScriptBankDoesWhatItsPageShows(EmbeddedVarve node) throws Exception {
    try (BankServer bank = new BankServer(express, node.target(), "typescript").awaitReady()) {
      assertAnswers(bank, node.client().log("typescript"), Manual.snippet("typescript-requests"));
      assertThat(bank.run("npm test")).containsPattern("pass 3\\n");
    }
  }

  @Test
  void pythonBankDoesWhatItsPageShows(EmbeddedVarve node) throws Exception {
    try (BankServer bank = new BankServer(fastApi, node.target(), "python").awaitReady()) {
      assertAnswers(bank, node.client().log("python"), Manual.snippet("python-requests"));
      assertThat(bank.run(".venv/bin/python -m pytest -q")).contains("3 passed");

      replace(fastApi.resolve("account.py"), "balance + event.amount", "balance + len(event.code)");
      assertThat(bank.tryToRun(".venv/bin/python -m mypy account.py").output())
          .contains("has no attribute \"code\"", "Found 1 error");
    }
  }

  @Test
  void committedCommandIsAcceptedWhileTheTableIsBehind(EmbeddedVarve node) throws Exception {
    String deposit = "{\"account\":\"account/ada\",\"amount\":100}";
    for (Path project : List.of(express, fastApi)) {
      VarveClient log = node.client().log(project.getFileName().toString());
      try (BankServer bank =
          new BankServer(project, node.target(), log.logName()).allowingWarnings().awaitReady()) {
        assertThat(bank.post("deposits", deposit)).isEqualTo("204");
        log.append(NewEvent.builder("account/eve", "OfANewerRelease").build());

        assertThat(bank.post("deposits", deposit)).endsWith("202");
        assertThat(Commands.of(log).load(Account.FOLD, ADA).balance()).isGreaterThanOrEqualTo(200);
      }
    }
  }

  /** The log's name is the language. */
  private static void assertAnswers(BankServer bank, VarveClient log, String requests)
      throws Exception {
    Eventually.holds(() -> !log.groups().list().isEmpty());
    List<String> lines = requests.lines().toList();
    StringBuilder printed = new StringBuilder();
    for (String request : lines.subList(1, lines.size())) {
      printed.append(bank.run(lines.get(0) + "\n" + request));
      AwaitGroup.done(log, "welcome");
    }

    Path page = Checkout.file("docs/" + log.logName() + "-tutorial.md");
    assertThat(printed.toString().strip()).isEqualTo(Manual.blocks(page, "text").get(0).strip());
  }

  @EventType(value = "MoneyDeposited", generation = 2)
  record DepositedCents(AccountId account, long amount) {}

  @Test
  void eachBankReadsWhatTheOthersWroteAlsoAfterAnUpcast(EmbeddedVarve node) throws Exception {
    node.client().logs().create("shared");
    VarveClient log = node.client().log("shared");
    Commands java = Commands.of(log);
    java.run(new Deposit(ADA, 100));
    java.run(new RedeemVoucher(ADA, "java"));
    Step5.run(log, java);

    try (BankServer typescript = new BankServer(express, node.target(), "shared");
        BankServer python = new BankServer(fastApi, node.target(), "shared")) {
      List<BankServer> banks = List.of(typescript.awaitReady(), python.awaitReady());
      for (BankServer bank : banks) {
        String transfer = "{\"payer\":\"account/ada\",\"payee\":\"account/bob\",\"amount\":20}";
        assertThat(bank.post("transfers", transfer)).isEqualTo("204");
        assertThat(bank.post("vouchers", voucher("java"))).endsWith("409");
        assertThat(bank.post("vouchers", voucher("code-" + banks.indexOf(bank)))).isEqualTo("204");
      }
      assertThat(typescript.post("vouchers", voucher("code-1"))).endsWith("409");
      assertThat(python.post("vouchers", voucher("code-0"))).endsWith("409");
      for (String code : List.of("code-0", "code-1")) {
        assertThat(java.execute(new RedeemVoucher(ADA, code)))
            .isInstanceOf(CommandResult.Rejected.class);
      }
      AwaitGroup.done(log, "welcome");
      assertThat(java.load(Account.FOLD, BOB).balance()).isEqualTo(55);
      assertBalances(banks, 70, 55);
    }

    depositInCents();
    EventTypes types =
        EventTypes.builder()
            .upcast(
                MoneyDeposited.class,
                DepositedCents.class,
                old -> new DepositedCents(old.account(), 100 * old.amount()))
            .build()
            .ignoring("VoucherRedeemed");
    log.append(EventCodec.json(types).encode(BOB.value(), new DepositedCents(BOB, 1)).build());
    try (BankServer typescript = new BankServer(express, node.target(), "shared");
        BankServer python = new BankServer(fastApi, node.target(), "shared")) {
      List<BankServer> banks = List.of(typescript.awaitReady(), python.awaitReady());
      for (BankServer bank : banks) {
        assertThat(bank.post("deposits", "{\"account\":\"account/bob\",\"amount\":2}"))
            .isEqualTo("204");
      }
      assertBalances(banks, 9_970, 4_020);
    }
    Aggregate<Long> deposits =
        Aggregate.of(DepositedCents.class, () -> 0L, (sum, event) -> sum + event.amount());
    assertThat(Commands.builder(log).eventTypes(types).build().load(deposits, BOB))
        .isEqualTo(4_005);
  }

  private static String voucher(String code) {
    return "{\"account\":\"account/bob\",\"code\":\"" + code + "\"}";
  }

  private static void assertBalances(List<BankServer> banks, long ada, long bob) throws Exception {
    String totals =
        "[{\"account\":\"account/ada\",\"total\":%s},{\"account\":\"account/bob\",\"total\":%s}]"
            .formatted(ada, bob);
    for (BankServer bank : banks) {
      assertThat(bank.get("accounts/bob")).isEqualTo("{\"balance\":" + bob + "}");
      Eventually.holds(totals, () -> bank.get("totals").equals(totals));
    }
  }

  /** Makes the banks' next release, whose deposits have a second generation. */
  private void depositInCents() throws IOException {
    replace(
        express.resolve("src/events.ts"),
        "eventType('MoneyDeposited', money)",
        "eventType('MoneyDeposited', money).next(money, (old) => ({ ...old, amount: 100 * old.amount }))");
    replace(
        fastApi.resolve("events.py"),
        "class MoneyDeposited(BaseModel):",
        """
        class MoneyDepositedV1(BaseModel):
            account: str
            amount: int

        @event_type("MoneyDeposited", generation=2)
        class MoneyDeposited(BaseModel):
            @classmethod
            def upcast(cls, old: MoneyDepositedV1):
                return cls(account=old.account, amount=100 * old.amount)
        """);
  }

  private static void replace(Path file, String text, String replacement) throws IOException {
    assertThat(file).content().contains(text);
    Files.writeString(file, Files.readString(file).replace(text, replacement));
  }
}
