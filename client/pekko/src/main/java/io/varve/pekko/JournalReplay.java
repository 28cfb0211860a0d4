package io.varve.pekko;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ReceiveTimeout;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.PersistentRepr;

/**
 * Reads another journal through the protocol that entities recover with, and so without its read
 * journal. Its calls block. Thread-safe.
 *
 * <p>A replay can end early too: those of pekko-persistence-jdbc 1.1.0 to 1.2.0 stop at a gap. So
 * each asks for a narrow range, and a sequence number counts as absent only if a replay has
 * returned a later one, or nothing from that range.
 */
final class JournalReplay {
  /** Below the JDBC plugin's default batch. A replay has no backpressure, so this bounds memory. */
  private static final int RANGE = 256;

  private final ActorSystem system;
  private final ActorRef journal;
  private final Duration timeout;

  JournalReplay(ActorSystem system, ActorRef journal, Duration timeout) {
    this.system = system;
    this.journal = journal;
    this.timeout = timeout;
  }

  /** An entity's events within two sequence numbers, inclusive. No batch is empty. */
  Stream<List<PersistentRepr>> batches(String persistenceId, long from, long to) {
    return LongStream.iterate(from, start -> start <= to, start -> start + RANGE)
        .mapToObj(start -> range(persistenceId, start, Math.min(to, start + RANGE - 1)))
        .filter(events -> !events.isEmpty());
  }

  private List<PersistentRepr> range(String persistenceId, long from, long to) {
    List<PersistentRepr> events = new ArrayList<>();
    long next = from;
    while (next <= to) {
      List<PersistentRepr> more = replay(persistenceId, next, to);
      if (more.isEmpty()) {
        break;
      }
      events.addAll(more);
      next = Math.max(next, more.getLast().sequenceNr()) + 1;
    }
    return events;
  }

  private List<PersistentRepr> replay(String persistenceId, long from, long to) {
    CompletableFuture<List<PersistentRepr>> result = new CompletableFuture<>();
    ActorRef collector =
        system.actorOf(Pekko2.props(Collector.class, () -> new Collector(timeout, result)));
    try {
      journal.tell(
          new JournalProtocol.ReplayMessages(from, to, Long.MAX_VALUE, persistenceId, collector),
          collector);
      return result.join();
    } finally {
      system.stop(collector);
    }
  }

  private static final class Collector extends AbstractActor {
    private final List<PersistentRepr> events = new ArrayList<>();
    private final CompletableFuture<List<PersistentRepr>> result;

    Collector(Duration timeout, CompletableFuture<List<PersistentRepr>> result) {
      this.result = result;
      getContext().setReceiveTimeout(timeout);
    }

    @Override
    public Receive createReceive() {
      return Pekko2.receive(message -> {
        switch (message) {
          case JournalProtocol.ReplayedMessage event -> events.add(event.persistent());
          case JournalProtocol.RecoverySuccess _ -> result.complete(events);
          case JournalProtocol.ReplayMessagesFailure failure ->
              result.completeExceptionally(failure.cause());
          case ReceiveTimeout _ ->
              fail("the other journal has not answered within its recovery-event-timeout");
          default -> unhandled(message);
        }
      });
    }

    @Override
    public void postStop() {
      fail("the actor system has stopped");
    }

    private void fail(String reason) {
      if (!result.isDone()) {
        result.completeExceptionally(new IllegalStateException(reason));
      }
    }
  }
}
