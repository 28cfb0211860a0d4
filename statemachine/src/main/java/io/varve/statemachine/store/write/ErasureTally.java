package io.varve.statemachine.store.write;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.ChainHasher;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** What both kinds of erasure do: find a command's events, keep their proofs, and count them. */
final class ErasureTally {
  private final StagedLog staged;
  private final Erase erase;
  private final Map<Long, Stretch> hashes = new HashMap<>();
  private final ChainHasher hashing = new ChainHasher();
  private final LongStream.Builder erased = LongStream.builder();
  private RemovalTotals gone = RemovalTotals.NOTHING;

  ErasureTally(StagedLog staged, Erase erase) {
    this.staged = staged;
    this.erase = erase;
    erase.getUnprovableList().forEach(stretch -> hashes.put(stretch.getFirst(), stretch));
  }

  /** Visits the command's events in log order. Must come first in the entry. */
  void forEachEvent(Consumer<StoredEvent> action) {
    List<Long> positions =
        erase.getPositionsList().stream()
            .filter(at -> at >= 1 && at <= staged.head())
            .sorted()
            .distinct()
            .limit(EraseOperation.MAX_POSITIONS)
            .toList();
    positions.stream().max(Long::compare).ifPresent(staged::listUpTo);
    for (long position : positions) {
      if (staged.columns().event(position) instanceof StoredEvent event) {
        action.accept(event);
      }
    }
  }

  /** Counts an event, and returns its {@link Stub#proof}. Empty if it has none, and must stay. */
  Optional<ByteString> take(StoredEvent event) {
    Optional<ByteString> proof = proof(event);
    if (proof.isPresent()) {
      erased.add(event.position());
      gone =
          gone.and(
              new RemovalTotals(
                  0, 0, 1, event.position(), event.hasFirstFormat() ? event.position() : 0));
    }
    return proof;
  }

  private Optional<ByteString> proof(StoredEvent event) {
    if (event.hasFirstFormat()) {
      return Optional.ofNullable(hashes.get(event.position()))
          .filter(ExpireOperation::hasHashes)
          .map(around -> around.getHashBefore().concat(around.getHashAfter()));
    }
    return Optional.of(event.hasStub() ? Stub.of(event).proof() : hashing.digest(event));
  }

  /** Stages the log's new totals, which outdate cached copies of the events. */
  void stage() {
    if (gone.erased() > 0) {
      LogColumns log = staged.columns();
      RemovalTotals before = log.totals();
      staged.removed(before.and(gone));
      log.store().recentErasures().add(log.number(), before.erased(), erased.build().toArray());
    }
  }
}
