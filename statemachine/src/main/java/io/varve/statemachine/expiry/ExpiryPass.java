package io.varve.statemachine.expiry;

import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Rule;
import io.varve.sources.Intents;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.store.write.ExpireOperation;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * One pass over the events that a log's rules expire at a given time. Not thread-safe.
 *
 * <p>The pass scans source by source, so its cost depends on what the rules cover, not on the log's
 * size. It returns positions in log order across many sources, so that adjacent ones share a hole
 * and its chain hashes are computed once.
 */
public final class ExpiryPass {
  /** The minimum age for expiry, which gives subscribers time to see every event. */
  public static final Duration MIN_AGE = Duration.ofMinutes(1);

  /** The approximate limit of the bytes that each node reads for one command. */
  public static final long MAX_BYTES = 16 << 20;

  private static final int SOURCES_AT_A_TIME = 65_536;
  private static final int PAGE = 1_000;
  private static final int MIN_POLL_INTERVAL = 16;

  private final LogReader log;
  private final List<Rule> rules;
  private final Instant now;
  private final Runnable rest;
  private final Deque<Rule> rulesToGo;
  private final Queue<DueEvents> sources =
      new PriorityQueue<>(Comparator.comparingLong(DueEvents::peek));
  private final List<Long> positions = new ArrayList<>();
  private String afterSource = "";

  /**
   * Starts a pass.
   *
   * @param rest runs between small steps; may block to throttle the pass, or throw to abort it
   */
  public ExpiryPass(LogReader log, List<Rule> rules, Instant now, Runnable rest) {
    this.log = log;
    this.rules = rules;
    this.now = now;
    this.rest = rest;
    this.rulesToGo = new ArrayDeque<>(rules);
  }

  /** The total number of positions in the ranges. */
  public static long size(List<Stretch> stretches) {
    return stretches.stream().mapToLong(one -> one.getLast() - one.getFirst() + 1).sum();
  }

  /**
   * The highest version of a source that may be removed: an intent stays until it has a verdict.
   */
  public static long mayExpireUpTo(LogReader log, String source) {
    return Intents.areIn(source) ? log.mark(Intents.reaction(source, 1)) : Long.MAX_VALUE;
  }

  /** The ranges for the next command to remove; empty at the end. */
  public List<Stretch> next() {
    while (true) {
      if (positions.isEmpty() && sources.isEmpty() && !findSources()) {
        return List.of();
      }
      while (positions.size() < ExpireOperation.MAX_POSITIONS && !sources.isEmpty()) {
        DueEvents source = sources.remove();
        positions.add(source.next());
        queue(source);
      }
      List<Stretch> stretches = log.stretches(positions, MAX_BYTES);
      long last =
          stretches.isEmpty() ? Long.MAX_VALUE : stretches.get(stretches.size() - 1).getLast();
      positions.removeIf(position -> position <= last);
      if (!stretches.isEmpty()) {
        return stretches;
      }
    }
  }

  /** Counts the due events of sources with a name prefix. Use instead of {@link #next}. */
  public long count(String prefix) {
    long count = 0;
    rulesToGo.removeIf(
        rule -> !rule.getPrefix().startsWith(prefix) && !prefix.startsWith(rule.getPrefix()));
    while (findSources()) {
      for (DueEvents source = sources.poll(); source != null; source = sources.poll()) {
        while (source.source().startsWith(prefix)
            && source.hasNext(ExpireOperation.MAX_POSITIONS, rest)) {
          long unused = source.next();
          count++;
        }
      }
    }
    return count;
  }

  private boolean findSources() {
    long ripe = positionBefore(MIN_AGE);
    while (!rulesToGo.isEmpty() && sources.size() < SOURCES_AT_A_TIME) {
      Rule rule = rulesToGo.element();
      long old =
          rule.hasMaxAge()
              ? positionBefore(
                  Duration.ofSeconds(rule.getMaxAge().getSeconds(), rule.getMaxAge().getNanos()))
              : 0;
      DueEvents.Limits limits = new DueEvents.Limits(rule, ripe, old);
      SourcePage page = log.sources(rule.getPrefix(), afterSource, PAGE);
      for (ListedSource source : page.sources()) {
        afterSource = source.source();
        if (SystemSource.mayExpire(afterSource) && isLongest(rule, afterSource)) {
          queue(new DueEvents(log, source, limits));
        }
      }
      if (!page.more()) {
        rulesToGo.remove();
        afterSource = "";
      }
      rest.run();
    }
    return !sources.isEmpty();
  }

  private void queue(DueEvents source) {
    if (source.hasNext(
        Math.max(MIN_POLL_INTERVAL, ExpireOperation.MAX_POSITIONS / (sources.size() + 1) / 8),
        rest)) {
      sources.add(source);
    }
  }

  private boolean isLongest(Rule rule, String source) {
    return rules.stream()
        .noneMatch(
            other ->
                other.getPrefix().length() > rule.getPrefix().length()
                    && source.startsWith(other.getPrefix()));
  }

  private long positionBefore(Duration age) {
    return log.positionAt(ChronoUnit.MICROS.between(Instant.EPOCH, now.minus(age)));
  }
}
