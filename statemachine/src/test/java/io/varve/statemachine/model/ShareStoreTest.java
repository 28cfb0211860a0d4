package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.sources.ShareRecords;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredShares;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.expiry.RelatedRecords;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Shares across the activation of their format level. */
class ShareStoreTest extends ReopenedStoreTest {
  private static final String SOURCE = ShareRecords.sourceOfUser("ada");

  private static NewEvent.Builder share(String prefix, ShareAccess access) {
    NewEvent.Builder entry = NewEvent.newBuilder();
    entry.getShareBuilder().setPrefix(prefix).setAccess(access).getHolderBuilder().setUser("ada");
    return entry;
  }

  private static NewEvent.Builder read(String prefix) {
    return share(prefix, ShareAccess.SHARE_ACCESS_READ);
  }

  private Optional<Share> current(String prefix) {
    return inspect(log -> new StoredShares(log).current(SOURCE, prefix));
  }

  @Test
  void shareBelowLevel7IsRejectedWithOlderReleasesError() {
    bootstrap(6);
    assertThat(((Refused) append(read("p/"))).message()).endsWith("an event needs a source");
  }

  @Test
  void shareRecordBelowLevel7IsNotErasableAndNeverGrantsAccess() {
    bootstrap(6);
    append(ShareRecords.record(read("forged/").getShare()).toBuilder());
    Command.Builder erase = Command.newBuilder().setFormat(6);
    erase.getEraseBuilder().addPositions(1).getStampedBuilder().setSaltSeed(Planner.id(3));
    apply(erase);
    assertThat(inspect(LogReader::gone).erased()).isZero();

    apply(Command.newBuilder().setFormat(7).setActivation(Activation.getDefaultInstance()));
    assertThat(current("forged/")).isEmpty();
    append(read("real/"));

    assertThat(current("forged/")).isEmpty();
    assertThat(current("real/")).contains(read("real/").getShare());
    assertThat(StoreAudit.run(store).problems()).isEmpty();
  }

  @Test
  void withdrawalIsRecordedByPositionAndErasedWithItsShare() {
    bootstrap(7);
    append(read("p/"));
    append(read("other/"));
    append(share("p/", ShareAccess.SHARE_ACCESS_NONE));

    StoredEvent record = (StoredEvent) inspect(log -> log.event(4));
    assertThat(record.key()).isEqualTo("default 0000000000000000003 0");
    assertThat(record.data().toStringUtf8()).isEqualTo("{\"links\":[[1,0,3,0,1]]}");
    assertThat(inspect(log -> RelatedRecords.of(log, List.of(3L))).positions())
        .containsExactly(1L, 3L);
  }
}
