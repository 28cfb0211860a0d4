package io.varve.statemachine.audit;

import com.google.protobuf.ByteString;
import io.varve.statemachine.Notice;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.StoreContents.EventRow;
import io.varve.statemachine.store.column.Hole;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Scans the event records, recomputes the chain hash, and passes each to the {@link CrossCheck}.
 */
final class RecordAudit {

  private final StoreContents contents;
  private final CrossCheck crossCheck;
  private final AuditProblems problems;
  private final long chainPosition;
  private final TimerAudit timers;
  private final Chain chain = new Chain();

  private long head;
  private long recordedMicros;
  private ByteString hashAtPosition = chain.hash();
  private long hashedPosition;
  private Optional<Hole> nextHole = Optional.empty();
  private RemovalTotals found = RemovalTotals.NOTHING;

  // The position of the last notice read; {@link #noticed} has the positions it lists, and {@link
  // #digests} their digests if it is about fields.
  private long notice;
  private Set<Long> noticed = Set.of();
  private Map<Long, ByteString> digests = Map.of();

  /** Creates an audit that reports the hash at {@code chainPosition}, or at the head if lower. */
  RecordAudit(
      StoreContents contents, CrossCheck crossCheck, AuditProblems problems, long chainPosition) {
    this.contents = contents;
    this.crossCheck = crossCheck;
    this.problems = problems;
    this.chainPosition = chainPosition;
    this.timers = new TimerAudit(contents, problems);
  }

  void run(LongConsumer onPosition) {
    RemovalTotals noted = contents.gone();

    nextHole = contents.holeAfter(0);
    contents.forEachEvent(row -> {
      audit(row);
      onPosition.accept(head);
    });
    timers.finish();
    passHole();
    nextHole.ifPresent(
        hole -> problems.add("meta: the hole from " + hole.first() + " does not follow an event"));
    if (found.expired() != noted.expired()
        || found.newestExpired() != noted.newestExpired()
        || found.newestErased() > noted.newestErased()) {
      problems.add("meta: " + noted + " is recorded, " + found + " was found");
    }
  }

  /** The totals of the stubs and holes found. */
  RemovalTotals gone() {
    return found;
  }

  private void passHole() {
    if (nextHole.isPresent() && nextHole.get().first() == head + 1) {
      Hole hole = nextHole.get();
      jump(hole.hashBefore(), hole.hashAfter());
      head = hole.last();
      recordedMicros = Math.max(recordedMicros, hole.recordedMicros());
      found = found.and(new RemovalTotals(hole.last() - hole.first() + 1, head, 0, 0, 0));
      noteHash(head);
      nextHole = contents.holeAfter(hole.first());
    }
  }

  private void jump(ByteString before, ByteString after) {
    if (!before.equals(chain.hash())) {
      problems.add(
          "events " + (head + 1) + ": the chain hash recorded before it does not match the events");
    }
    chain.jumpTo(after);
  }

  private void auditStub(StoredEvent event) {
    Stub stub = Stub.of(event);
    if (stub.proves()) {
      chain.append(event);
    } else {
      jump(stub.hashBefore(), stub.hashAfter());
    }
    found =
        found.and(
            new RemovalTotals(0, 0, 1, event.position(), stub.proves() ? 0 : event.position()));
    if (stub.notice() != notice) {
      notice = stub.notice();
      Optional<StoredEvent> listing = contents.event(notice).map(EventRow::event);
      noticed = Set.copyOf(listing.map(Notice::positions).orElse(List.of()));
      digests = listing.map(Notice::digests).orElse(Map.of());
    }
    ByteString digest = digests.get(event.position());
    if (!noticed.contains(event.position()) || event.isRedacted() != (digest != null)) {
      problems.add(
          "events "
              + event.position()
              + (event.isErased() ? ": erased" : ": changed")
              + ", and no notice names it");
    } else if (digest != null && !digest.equals(chain.digest(event.erasable()))) {
      problems.add("events " + event.position() + ": differs from the digest in its notice");
    }
  }

  private void noteHash(long position) {
    if (position <= chainPosition) {
      hashAtPosition = chain.hash();
      hashedPosition = position;
    }
  }

  /** The newest position; 0 = there is no event. */
  long head() {
    return head;
  }

  /** The recorded time at the head. */
  long recordedMicros() {
    return recordedMicros;
  }

  /** The chain hash at the head. */
  ByteString hash() {
    return chain.hash();
  }

  /** The chain hash at {@link #hashedPosition()}. */
  ByteString hashAtPosition() {
    return hashAtPosition;
  }

  /** The position asked for, or the head if that is lower. */
  long hashedPosition() {
    return hashedPosition;
  }

  private void audit(EventRow row) {
    long position = row.position();
    passHole();
    if (position != head + 1) {
      problems.add("events " + (head + 1) + ": missing, the next is " + position);
    }
    if (row.event().hasStub()) {
      auditStub(row.event());
    } else {
      chain.append(row.event());
    }
    head = position;
    auditChain(position);
    audit(position, row.event());
  }

  private void auditChain(long position) {
    noteHash(position);
    if (position % StoreContents.CHAIN_INTERVAL == 0) {
      Optional<ByteString> kept = contents.chainHash(position);
      if (kept.isEmpty()) {
        problems.add("meta: no chain hash is kept at " + position);
      } else if (!kept.get().equals(chain.hash())) {
        problems.add("meta: the chain hash kept at " + position + " does not match the events");
      }
    }
  }

  private void audit(long position, StoredEvent event) {
    if (event.position() != position) {
      problems.add("events " + position + ": records its position as " + event.position());
    }
    if (event.recordedMicros() < recordedMicros) {
      problems.add(
          "events "
              + position
              + ": recorded at "
              + event.recordedMicros()
              + ", the one before at "
              + recordedMicros);
    }
    recordedMicros = event.recordedMicros();

    crossCheck.add(position, event);
    timers.count(event);
  }
}
