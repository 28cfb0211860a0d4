package io.varve.node.backup;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.StoreSummary;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.column.StoreState;
import java.nio.charset.StandardCharsets;

/** Summarizes all logs of a store. Manifests keep the result, so the hash must never change. */
public final class StoreSummaries {
  private final StoreSummary.Builder summary = StoreSummary.newBuilder();
  private final Hasher hash = Hashing.sha256().newHasher();

  private StoreSummaries() {}

  /** Reads the state of each log of a founded store. */
  public static StoreSummary of(StoreContents store) {
    StoreSummaries all = new StoreSummaries();
    all.add(LogNames.DEFAULT, store);
    for (CatalogEntry entry : store.otherLogs()) {
      try (StoreContents log = store.of(entry)) {
        all.add(entry.name(), log);
      }
    }
    return all.summary
        .setRaftTerm(store.state().appliedTerm())
        .setRaftIndex(store.state().appliedIndex())
        .setHash(ByteString.copyFrom(all.hash.hash().asBytes()))
        .build();
  }

  private void add(String name, StoreContents log) {
    StoreState state = log.state();
    hash.putString(name + " ", StandardCharsets.UTF_8)
        .putBytes(log.settings().orElseThrow().logIdentity().toByteArray())
        .putLong(state.head())
        .putBytes(state.chainHash().toByteArray());
    if (!LogNames.isSystem(name)) {
      summary.setLogs(summary.getLogs() + 1).setEvents(summary.getEvents() + state.head());
      if (state.recordedMicros() > Timestamps.toMicros(summary.getRecorded())) {
        summary.setRecorded(Timestamps.ofMicros(state.recordedMicros()));
      }
    }
  }
}
