package io.varve.faults;

import io.varve.client.internal.retry.Backoff;
import io.varve.faults.OriginHistory.Kind;
import io.varve.faults.OriginHistory.Sending;
import io.varve.proto.v1.Append;
import io.varve.testing.processes.AppendTarget;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.NodeConnection.Sent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Pushes one buffer in overlapping and duplicate batches until all of it is committed. Some batches
 * go through two nodes concurrently, and some are invalid and must be rejected. Not thread-safe,
 * except for {@link #committed()}.
 */
final class OriginReplayer {
  /** Longer than an election, so that a node waiting for a leader can still respond. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(4);

  private static final int MAX_NEW = 12;
  private static final int MAX_OVERLAP = 15;
  private static final int MAX_ABANDONED = 4;

  /** A generous limit, so that the replay ends even if the log rejects everything. */
  private static final int MAX_ATTEMPTS_PER_SEQUENCE = 4;

  private final Backoff backoff = new Backoff(Caller.RETRY_BACKOFF);
  private final OriginBuffer buffer;
  private final List<? extends AppendTarget> nodes;
  private final OriginHistory history;
  private final SplittableRandom random;
  private final Queue<Abandoned> abandoned = new ArrayDeque<>();
  private int node;
  private volatile long committed;
  private long sent;
  private long attempts;

  private record Abandoned(Append run, long committed, long sent, Sent answer) {}

  OriginReplayer(
      OriginBuffer buffer,
      List<? extends AppendTarget> nodes,
      OriginHistory history,
      SplittableRandom random) {
    this.buffer = buffer;
    this.nodes = List.copyOf(nodes);
    this.history = history;
    this.random = random;
    this.node = random.nextInt(nodes.size());
  }

  /** Returns the highest sequence number known to be committed. */
  long committed() {
    return committed;
  }

  /** Pushes until the whole buffer is committed, and waits for all responses. */
  void replay() {
    while (committed < buffer.size()
        && attempts < (long) MAX_ATTEMPTS_PER_SEQUENCE * buffer.size()) {
      int choice = random.nextInt(20);
      if (choice < 9) {
        advance();
      } else if (choice < 13) {
        repeat();
      } else if (choice < 16) {
        abandon();
      } else if (choice < 18) {
        leaveGap();
      } else {
        diverge();
      }
    }

    while (!abandoned.isEmpty()) {
      settleAbandoned();
    }
  }

  /** Pushes the whole buffer again, with different batch boundaries. */
  void replayAll() {
    for (long first = 1; first <= buffer.size(); ) {
      int length = upTo(first, 1 + random.nextInt(3 * MAX_NEW));
      Attempt attempt = exchange(Kind.TRUE, buffer.run(first, length));
      if (attempt instanceof Attempt.Committed
          || attempts > 2L * MAX_ATTEMPTS_PER_SEQUENCE * buffer.size()) {
        first += length;
      }
    }
  }

  private void advance() {
    int overlap =
        random.nextBoolean() ? random.nextInt((int) Math.min(committed, MAX_OVERLAP) + 1) : 0;
    long first = committed + 1 - overlap;
    exchange(Kind.TRUE, buffer.run(first, upTo(first, overlap + 1 + random.nextInt(MAX_NEW))));
  }

  private void repeat() {
    if (committed > 0) {
      long first = 1 + random.nextLong(committed);
      int length = 1 + random.nextInt((int) Math.min(committed - first + 1, 2 * MAX_NEW));
      exchange(Kind.TRUE, buffer.run(first, length));
    }
  }

  /** Sends a batch without waiting, and a prefix of it through another node. */
  private void abandon() {
    if (abandoned.size() == MAX_ABANDONED) {
      settleAbandoned();
    }
    if (committed == buffer.size()) {
      return; // The batch that just completed was the last one.
    }
    long first = committed + 1;
    int length = upTo(first, 2 + random.nextInt(MAX_NEW));
    Append run = buffer.run(first, length);
    countAttempt(Kind.TRUE, run);
    abandoned.add(new Abandoned(run, committed, sent, target().send(run, ATTEMPT_TIMEOUT)));
    node++;
    exchange(Kind.TRUE, buffer.run(first, (length + 1) / 2));
  }

  private void settleAbandoned() {
    Abandoned oldest = abandoned.remove();
    note(Kind.TRUE, oldest.run(), oldest.committed(), oldest.sent(), oldest.answer().outcome());
  }

  private void leaveGap() {
    long first = sent + 2 + random.nextInt(3);
    exchange(Kind.GAP, buffer.run(first, 1 + random.nextInt(MAX_NEW)));
  }

  private void diverge() {
    if (committed > 0) {
      long altered = 1 + random.nextLong(committed);
      long first = altered - random.nextInt((int) Math.min(altered, MAX_OVERLAP));
      int length = (int) (altered - first) + 1 + random.nextInt(MAX_NEW);
      exchange(Kind.DIVERGING, buffer.divergingRun(first, length, altered));
    }
  }

  /** Caps a batch's length at the end of the buffer. */
  private int upTo(long first, int length) {
    return (int) Math.min(length, buffer.size() - first + 1);
  }

  private AppendTarget target() {
    return nodes.get(Math.floorMod(node, nodes.size()));
  }

  private void countAttempt(Kind kind, Append run) {
    attempts++;
    if (kind == Kind.TRUE) {
      sent = Math.max(sent, last(run));
    }
  }

  private static long last(Append run) {
    return run.getOrigin().getFirstSequence()
        + run.getEventsCount()
        + run.getOrigin().getVoidsCount()
        - 1;
  }

  private Attempt exchange(Kind kind, Append run) {
    countAttempt(kind, run);
    Attempt attempt =
        note(kind, run, committed, sent, target().send(run, ATTEMPT_TIMEOUT).outcome());
    if (attempt instanceof Attempt.Unknown || isTransient(attempt)) {
      node++; // Fail over to the next node.
      LockSupport.parkNanos(backoff.nextSpaced().toNanos());
      attempts--; // Transient failures do not count towards the limit.
    } else {
      backoff.reset();
    }
    return attempt;
  }

  private Attempt note(Kind kind, Append run, long wasCommitted, long wasSent, Attempt attempt) {
    history.add(new Sending(buffer, kind, run, wasCommitted, wasSent, attempt));
    if (kind == Kind.TRUE && attempt instanceof Attempt.Committed) {
      committed = Math.max(committed, last(run));
    }
    return attempt;
  }

  /** Returns whether the node rejected the attempt without evaluating the batch. */
  static boolean isTransient(Attempt attempt) {
    return attempt instanceof Attempt.NotAppended refused
        && switch (refused.code()) {
          case ERROR_CODE_UNAVAILABLE, ERROR_CODE_OVERLOADED, ERROR_CODE_DEADLINE_EXCEEDED -> true;
          default -> false;
        };
  }
}
