package io.varve.statemachine.store.write;

import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.ErasedSource;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.Notice;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.EncodedEvents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Applies an {@link Erase} to a log. The entry changes nothing else, except to add its record. */
public final class EraseOperation {
  /** The maximum number of positions per command. */
  public static final int MAX_POSITIONS = 4_096;

  /** An erased event's stub, waiting for the position of its notice. */
  private record Target(StoredEvent kept, Stub stub) {}

  private final StagedLog staged;
  private final LogColumns log;
  private final DerivedRows derived;
  private final ErasureTally tally;
  private final Map<String, List<Target>> bySource = new LinkedHashMap<>();

  private EraseOperation(StagedLog staged, Erase erase) {
    this.tally = new ErasureTally(staged, erase);
    this.staged = staged;
    this.log = staged.columns();
    this.derived = new DerivedRows(staged, (index, event) -> {});
  }

  /** Whether an event is erasable and not yet erased. */
  public static boolean canErase(StoredEvent event, int formatLevel) {
    return !SystemSource.hasRecords(event.source())
        && !SystemType.isSystem(event.type())
        && (Capability.SHARES.isIn(formatLevel) || !ShareRecords.areIn(event.source()));
  }

  /**
   * Replaces the command's events with stubs, and appends their notices.
   *
   * @param record appends the command's record, possibly to another log
   */
  public static void apply(StagedLog log, Erase erase, EncodedEvents encoded, Runnable record) {
    EraseOperation erasing = new EraseOperation(log, erase);
    erasing.tally.forEachEvent(event -> erasing.take(event, erase.getAgain()));
    erasing.replace(erase, encoded);
    erasing.tally.stage();
    log.timers().erased(erase.getPositionsList());
    record.run();
    erasing.derived.remove();
  }

  private void take(StoredEvent event, boolean again) {
    if (event.isErased() && again) {
      doom(event, Stub.of(event));
    } else if (canErase(event, staged.formatLevel())) {
      tally
          .take(event)
          .ifPresent(proof -> {
            derived.add(event);
            doom(event, new Stub(0, derived.origin(event), event.clientSequence(), proof));
          });
    }
  }

  private void doom(StoredEvent event, Stub stub) {
    // Keep only the stub: thousands of payloads would not fit the heap.
    bySource
        .computeIfAbsent(event.source(), any -> new ArrayList<>())
        .add(new Target(StoredEvent.of(stub.recordFor(event)), stub));
  }

  private void replace(Erase erase, EncodedEvents encoded) {
    Map<String, Long> upToVersions = new HashMap<>();
    for (ErasedSource whole : erase.getWholeSourcesList()) {
      upToVersions.put(whole.getSource(), whole.getUpToVersion());
      bySource.putIfAbsent(whole.getSource(), List.of());
    }
    bySource.forEach((source, targets) -> {
      NewEvent notice =
          Notice.of(
              source,
              targets.stream().map(one -> one.kept().version()).toList(),
              targets.stream().map(one -> one.kept().position()).toList(),
              upToVersions.getOrDefault(source, 0L),
              erase.getReason(),
              erase.getBy());
      long position = staged.appendOwn(notice, encoded, erase.getStamped().getRecordedMicros());
      for (Target one : targets) {
        byte[] record = one.stub().withNotice(position).recordFor(one.kept());
        log.events().put(staged.batch(), one.kept().position(), record.length).write(record);
      }
    });
  }
}
