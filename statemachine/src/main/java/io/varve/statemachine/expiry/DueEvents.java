package io.varve.statemachine.expiry;

import io.varve.proto.v1.Rule;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.write.ExpireOperation;
import java.util.List;
import java.util.stream.LongStream;

/** Iterates over a source's positions that a rule expires, ascending. Not thread-safe. */
final class DueEvents {
  /**
   * A rule's position limits at one time: nothing after {@code ripe} expires; subject to that,
   * everything up to {@code old} does.
   */
  record Limits(Rule rule, long ripe, long old) {}

  private final LogReader log;
  private final String source;
  private final Limits limits;
  private final long surplus;
  private final long lastVersion;
  private long nextVersion = 1;
  private boolean ended;
  private long[] found = {};
  private int taken;

  DueEvents(LogReader log, ListedSource source, Limits limits) {
    this.log = log;
    this.source = source.source();
    this.limits = limits;
    this.lastVersion = ExpiryPass.mayExpireUpTo(log, this.source);
    long maxCount = limits.rule().getMaxCount();
    this.surplus = maxCount == 0 ? 0 : source.version() - maxCount;
    this.ended = surplus <= 0 && limits.old() == 0 && !limits.rule().getNewestPerKey();
  }

  /**
   * Whether another position is due.
   *
   * @param atATime the initial number of events to scan per batch
   * @param rest runs after each batch; may throw to abort
   */
  boolean hasNext(int atATime, Runnable rest) {
    for (int max = atATime;
        taken == found.length && !ended;
        max = Math.min(ExpireOperation.MAX_POSITIONS, 2 * max)) {
      look(max);
      rest.run();
    }
    return taken < found.length;
  }

  String source() {
    return source;
  }

  long peek() {
    return found[taken];
  }

  long next() {
    return found[taken++];
  }

  private void look(int max) {
    List<ListedSource> kept = log.kept(source, nextVersion, max);
    ended = kept.size() < max;
    LongStream.Builder due = LongStream.builder();
    for (ListedSource event : kept) {
      long position = event.lastPosition();
      boolean surely = event.version() <= surplus || position <= limits.old();
      if (position > limits.ripe()
          || event.version() > lastVersion
          || (!surely && !limits.rule().getNewestPerKey())) {
        ended = true;
        break;
      }
      if (surely || isSuperseded(position)) {
        due.add(position);
      }
      nextVersion = event.version() + 1;
    }
    found = due.build().toArray();
    taken = 0;
  }

  private boolean isSuperseded(long position) {
    return log.event(position) instanceof StoredEvent event
        && !event.key().isEmpty()
        && log.newestOfKey(source, event.key()) > position;
  }
}
