package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.dedup.OriginRun;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes erased data from retries, which would bring it back into the Raft log after a purge. Only
 * events that the state machine neither stores nor compares are replaced. Confined to the
 * pipeline's thread.
 */
final class ErasedRetries {
  private static final Logger LOG = LoggerFactory.getLogger(ErasedRetries.class);
  private static final int MAX_CACHED_LOGS = 16_384;
  private static final NewEvent PLACEHOLDER =
      NewEvent.newBuilder().setSource("-").setType("-").build();

  private final Replicator replicator;

  /** By log, its newest erased or expired position, read after the last erasure. */
  private final Map<String, Long> newestGone = new HashMap<>();

  private long erasures;

  ErasedRetries(Replicator replicator) {
    this.replicator = replicator;
  }

  /** Notices new erasures. Call once for each entry. */
  void refresh() {
    try {
      long now =
          replicator
              .readerOf(LogNames.DEFAULT)
              .map(log -> log.version(SystemSource.ERASURES.source()))
              .orElse(0L);
      if (now != erasures || newestGone.size() > MAX_CACHED_LOGS) {
        erasures = now;
        newestGone.clear();
      }
    } catch (StoreException e) {
      LOG.warn("cannot read the erasures; a retry may write erased data into the Raft log", e);
    } catch (LogClosedException e) {
      // A node without its store does not lead, so the entry will be refused.
    }
  }

  /** Returns an append that the state machine answers like this one. */
  Append redact(String name, Append append) {
    if (erasures == 0) {
      return append;
    }
    try {
      // A missing log is not cached: it may arrive from another cluster with its erasures.
      Long gone =
          newestGone.computeIfAbsent(
              name, any -> replicator.readerOf(name).map(log -> log.gone().newest()).orElse(null));
      if (gone == null) {
        return append;
      }
      if (append.hasOrigin() && gone > 0) {
        return replicator.readerOf(name).map(log -> redactRun(append, log)).orElse(append);
      }
      if (append.hasAppendId()
          && append.getAppendId().getKnownPosition() < gone
          && replicator
              .readerOf(name)
              .filter(log -> isDecidedById(append.getAppendId(), log))
              .isPresent()) {
        return Append.newBuilder().setAppendId(append.getAppendId()).addEvents(PLACEHOLDER).build();
      }
      return append;
    } catch (StoreException e) {
      LOG.warn("cannot check an append for erased data; it enters the Raft log unchanged", e);
      return append;
    } catch (LogClosedException | LogGoneException e) {
      // Raft or the state machine reports the cause.
      return append;
    }
  }

  /** An id that leaves the dedup window meanwhile is refused, since its known position is older. */
  private static boolean isDecidedById(AppendId id, LogReader log) {
    long edge = log.head() - log.dedupWindow();
    return log.append(RetryDetection.uuid(id))
        .map(committed ->
            committed.uncompared() && id.getKnownPosition() < committed.firstPosition())
        .orElse(id.getKnownPosition() < edge);
  }

  private static Append redactRun(Append append, LogReader log) {
    Origin origin = append.getOrigin();
    long last = log.lastSequence(origin.getClientId(), origin.getBufferId());
    Append.Builder redacted = append.toBuilder();
    for (OriginRun run = new OriginRun(origin, append.getEventsCount());
        run.next() && run.number() <= last; ) {
      if (!run.isVoid() && log.isGone(origin.getClientId(), origin.getBufferId(), run.number())) {
        redacted.setEvents(run.event(), PLACEHOLDER);
      }
    }
    return redacted.build();
  }
}
