package io.varve.statemachine.store.write;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.sources.LogNames;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredShares;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.EncodedEvents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Records in {@link SystemSource#WITHDRAWALS} which shares of one log an append has replaced. A
 * restore follows these links from a backup's share to its withdrawal. Not thread-safe.
 */
public final class StagedShares {
  private record Id(String source, String prefix) {}

  private final StagedStore store;
  private final StagedLog staged;
  private final LogColumns log;

  /** The positions of the records that the current entry has written. */
  private final Map<Id, Long> changed = new HashMap<>();

  /** The position from which records count; 0 until it is first needed. */
  private long from;

  StagedShares(StagedStore store, StagedLog staged, LogColumns log) {
    this.store = store;
    this.staged = staged;
    this.log = log;
  }

  /**
   * Applies an append's shares, whose records were just written from {@code first} on.
   *
   * @param buffer is overwritten
   */
  public void apply(List<NewEvent> requests, long first, EncodedEvents buffer, long stampMicros) {
    if (from == 0) {
      from = log.meta().sharesFrom().orElse(first);
      log.meta().putSharesFrom(staged.batch(), from);
    }
    List<String> links = new ArrayList<>();
    long recorded = staged.recordedMicros();
    for (int i = 0; i < requests.size(); i++) {
      Share share = requests.get(i).getShare();
      long position = first + i;
      replace(new Id(ShareRecords.source(share.getHolder()), share.getPrefix()), position)
          .ifPresent(old ->
              links.add(
                  String.format(
                      Locale.ROOT,
                      "[%d,%d,%d,%d,%d]",
                      old.position(),
                      old.recordedMicros(),
                      position,
                      recorded,
                      share.getAccessValue())));
    }
    if (!links.isEmpty()) {
      String name = log.number() == 0 ? LogNames.DEFAULT : staged.settings().orElseThrow().log();
      NewEvent record =
          NewEvent.newBuilder()
              .setSource(SystemSource.WITHDRAWALS.source())
              .setType("SharesReplaced")
              .setKey(String.format(Locale.ROOT, "%s %019d %d", name, first, recorded))
              .setData(ByteString.copyFromUtf8("{\"links\":[" + String.join(",", links) + "]}"))
              .build();
      store.defaultLog().appendOwn(record, buffer, stampMicros);
    }
  }

  /** Returns the previous record, if that gave a share. */
  private Optional<StoredEvent> replace(Id id, long position) {
    Long inEntry = changed.put(id, position);
    long previous =
        inEntry != null
            ? inEntry
            : log.latest().find(staged.sources().find(id.source).number(), id.prefix);
    return previous == 0
        ? Optional.empty()
        : Optional.of(staged.event(previous))
            .filter(record -> StoredShares.givesShare(record, from));
  }

  void written() {
    changed.clear();
  }
}
