package io.varve.statemachine.store.write;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.ErasedSource;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.Notice;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.codec.EncodedEvents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/** Applies an {@link Erase} to a log. The entry changes nothing else, except to add its record. */
public final class EraseOperation {
  /** The maximum number of positions per command. */
  public static final int MAX_POSITIONS = 4_096;

  /** An erased event's stub, waiting for the position of its notice. */
  private record Target(StoredEvent kept, Stub stub) {}

  private final StagedLog staged;
  private final LogColumns log;
  private final DerivedRows derived;
  private final ChainHasher hashing = new ChainHasher();
  private final Map<String, List<Target>> bySource = new LinkedHashMap<>();
  private final LongStream.Builder erased = LongStream.builder();
  private RemovalTotals gone = RemovalTotals.NOTHING;

  private EraseOperation(StagedLog staged) {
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
    EraseOperation erasing = new EraseOperation(log);
    erasing.find(erase);
    erasing.replace(erase, encoded);
    log.timers().erased(erase.getPositionsList());
    record.run();
    erasing.derived.remove();
  }

  private void find(Erase erase) {
    Map<Long, Stretch> hashes = new HashMap<>();
    erase.getUnprovableList().forEach(stretch -> hashes.put(stretch.getFirst(), stretch));
    List<Long> positions =
        erase.getPositionsList().stream()
            .filter(at -> at >= 1 && at <= staged.head())
            .sorted()
            .distinct()
            .limit(MAX_POSITIONS)
            .toList();
    positions.stream().max(Long::compare).ifPresent(staged::listUpTo);
    for (long position : positions) {
      if (log.event(position) instanceof StoredEvent event) {
        if (event.isErased() && erase.getAgain()) {
          doom(event, Stub.of(event));
        } else if (canErase(event, staged.formatLevel())) {
          proof(event, hashes).ifPresent(proof -> take(event, proof));
        }
      }
    }
  }

  private Optional<ByteString> proof(StoredEvent event, Map<Long, Stretch> hashes) {
    return event.hasFirstFormat()
        ? Optional.ofNullable(hashes.get(event.position()))
            .filter(ExpireOperation::hasHashes)
            .map(around -> around.getHashBefore().concat(around.getHashAfter()))
        : Optional.of(hashing.digest(event));
  }

  private void take(StoredEvent event, ByteString proof) {
    derived.add(event);
    erased.add(event.position());
    doom(event, new Stub(0, derived.origin(event), event.clientSequence(), proof));
    gone =
        gone.and(
            new RemovalTotals(
                0, 0, 1, event.position(), event.hasFirstFormat() ? event.position() : 0));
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
    bySource.forEach(
        (source, targets) -> {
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
            byte[] record =
                new Stub(position, one.stub().origin(), one.stub().sequence(), one.stub().proof())
                    .recordFor(one.kept());
            log.events().put(staged.batch(), one.kept().position(), record.length).write(record);
          }
        });
    if (gone.erased() > 0) {
      RemovalTotals before = log.totals();
      staged.removed(before.and(gone));
      log.store().recentErasures().add(log.number(), before.erased(), erased.build().toArray());
    }
  }
}
