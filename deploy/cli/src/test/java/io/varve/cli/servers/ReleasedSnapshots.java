package io.varve.cli.servers;

import static io.varve.cli.servers.SnapshotFixture.ERASED;
import static io.varve.cli.servers.SnapshotFixture.ERASED_AFTER_CHECKPOINT;
import static io.varve.cli.servers.SnapshotFixture.KEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.servers.SnapshotFixture.Account;
import io.varve.cli.servers.SnapshotFixture.Deposited;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.aggregates.Snapshot;
import io.varve.client.aggregates.SnapshotStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Checks the tables that {@link SnapshotFixture} has written with a released client. */
@SuppressWarnings("deprecation") // Released calls keep working.
final class ReleasedSnapshots {
  private ReleasedSnapshots() {}

  static void assertInUse(Path dump, String target) throws Exception {
    try (VarveClient client = VarveClient.builder().target(target).build();
        RestoredDatabase restored = RestoredDatabase.from(dump)) {
      DataSource database = restored.pool();
      VarveClient log = client.log(SnapshotFixture.LOG);
      SnapshotStore<Account> store =
          SnapshotFixture.store(database).createTable().forLog(SnapshotFixture.LOG).orElseThrow();
      assertErasuresContinue(log, database, store);
      assertLoadStartsAtSnapshot(log, database, store);
    }
  }

  private static void assertErasuresContinue(
      VarveClient log, DataSource database, SnapshotStore<Account> store) throws Exception {
    Snapshot<Account> stale = store.load(ERASED_AFTER_CHECKPOINT).orElseThrow();
    store.save(ERASED, stale);
    assertThat(store.load(ERASED)).as("a save from before the erasure is refused").isEmpty();

    SnapshotFixture.projectErasures(log, database);
    assertThat(store.load(ERASED_AFTER_CHECKPOINT)).isEmpty();
  }

  /** The deposits are 1, 2 and 4. The release's snapshot is after the second. */
  private static void assertLoadStartsAtSnapshot(
      VarveClient log, DataSource database, SnapshotStore<Account> store) throws Exception {
    List<Object> folded = new ArrayList<>();
    Aggregates<Account> accounts = SnapshotFixture.accounts(log, database, folded::add);
    assertThat(accounts.load(KEPT).state()).isEqualTo(new Account(7));
    assertThat(folded).containsExactly(new Deposited(4));

    accounts.update(KEPT, account -> List.of(new Deposited(8)));
    assertThat(store.load(KEPT)).map(Snapshot::state).contains(new Account(15));
  }
}
